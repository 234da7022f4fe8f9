/** What the operator has typed and not saved. It is kept in the browser, so it outlives a change of tab and the window. */
import * as z from 'zod';
import { persistedStore } from '../../state/preferences.ts';

const drillDraftsSchema = z.object({
  /** The open drill: a name in the library, or a key of `texts`. null: the first of the library. */
  opened: z.string().nullable(),
  /** Edited drills, keyed by name. A drill that is not in the library gets a key with a space, which no name contains. */
  texts: z.array(
    z.tuple([
      z.string(),
      z.object({ text: z.string() /** The library's text when the changes began. */, base: z.string().optional() }),
    ]),
  ),
});
export type DrillDrafts = z.infer<typeof drillDraftsSchema>;

export const drillDrafts = persistedStore('drillDrafts', drillDraftsSchema, { opened: null, texts: [] });

export function updateDrillDrafts(change: Partial<DrillDrafts>): void {
  drillDrafts.set({ ...drillDrafts.get(), ...change });
}

/** `text` null: forgets the changes. */
export function setDrillDraft(key: string, text: string | null, base?: string): void {
  const texts = new Map(drillDrafts.get().texts);
  if (text === null) texts.delete(key);
  else texts.set(key, { text, base: texts.get(key)?.base ?? base });
  updateDrillDrafts({ texts: [...texts] });
}

export const getDrillDraft = (key: string) => new Map(drillDrafts.get().texts).get(key);

const TEMPLATE = `name: my-drill
about: A follower is killed. Clients should hardly notice.
steps:
  - kill: follower
    for: 30 s
  - wait: 3 s
  - heal: all
  - until: healthy
expect:
  write gap: 5 s
`;

/** Opens a text that is not in the library. */
export function openNewDrillDraft(text = TEMPLATE): void {
  const texts = new Map(drillDrafts.get().texts);
  let number = 1;
  while (![undefined, text].includes(texts.get(`draft ${number}`)?.text)) number++;
  setDrillDraft(`draft ${number}`, text);
  updateDrillDrafts({ opened: `draft ${number}` });
}
