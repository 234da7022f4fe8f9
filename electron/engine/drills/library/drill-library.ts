/** The library: the drills that come with Synod, and those that operators saved. Functions throw FailureError. */
import { type LibraryDrill, libraryDrillSchema } from '../../../contract/drills/drills.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { parseDrill } from '../file/drill-file.ts';
import { DrillFileSection } from '../file/entries.ts';
import { drillQuestions, builtInDrills } from '../file/library.ts';

const KIND = 'savedDrill';

/** A later release may ship a drill with a saved drill's name. The saved drill then takes precedence. */
export function listDrills(store: FleetStore): LibraryDrill[] {
  const saved = store.listDocuments(KIND, libraryDrillSchema, Number.POSITIVE_INFINITY);
  return [
    ...listBuiltInDrills().filter(({ name }) => savedDrill(store, name) === null),
    ...saved.toSorted((a, b) => a.name.localeCompare(b.name)),
  ];
}

export function saveDrill(
  store: FleetStore,
  {
    text,
    source,
    replace,
    seen,
  }: {
    text: string;
    source: string;
    replace: boolean;
    seen?: string | undefined;
  },
): LibraryDrill {
  const { name, about } = parseDrill(text, source);
  const before = listDrills(store).find((drill) => drill.name === name);
  if (before && !before.isSaved)
    DrillFileSection.ofFile(text, source).refuse(
      'name',
      `${name} is a built-in drill. Choose another name for your drill.`,
    );
  if (before && before.text !== text && before.text !== seen && !replace)
    throw new FailureError({
      kind: 'drillExists',
      message: `Another drill is saved as ${name}.`,
      nextStep: 'Choose another name, or replace the saved drill.',
    });
  const drill = { name, about, text, isSaved: true };
  store.putDocument(KIND, name, drill);
  return drill;
}

export function deleteDrill(store: FleetStore, name: string): LibraryDrill {
  const drill = savedDrill(store, name);
  if (drill === null)
    throw new FailureError({
      kind: 'notFound',
      message: `There is no saved drill "${name}".`,
      nextStep: 'List the drills. Built-in drills cannot be deleted.',
    });
  store.removeDocument(KIND, name);
  return drill;
}

function savedDrill(store: FleetStore, name: string): LibraryDrill | null {
  return store.getDocument(KIND, name, libraryDrillSchema);
}

export function listBuiltInDrills(): LibraryDrill[] {
  return builtInDrills.map((text) => {
    const { name, about } = parseDrill(text, 'a shipped drill');
    return { name, about, text, isSaved: false, question: drillQuestions[name] };
  });
}
