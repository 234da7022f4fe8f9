import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FleetStore } from '../../state/store/store.ts';
import { listBuiltInDrills, deleteDrill, listDrills, saveDrill } from './drill-library.ts';

function emptyStore(): FleetStore {
  const folder = mkdtempSync(join(tmpdir(), 'synod-drills-'));
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock: () => 0 });
  onTestFinished(() => {
    store.close();
    rmSync(folder, { recursive: true });
  });
  return store;
}

const drill = (name: string, seconds = 1) => ({
  text: `steps:\n  - wait: ${seconds} s\nname: ${name}\n`,
  source: 'it',
  replace: false,
});
const savedIn = (store: FleetStore) =>
  listDrills(store)
    .filter(({ isSaved }) => isSaved)
    .map(({ text }) => text);
const failure = (facts: object) => expect.objectContaining({ failure: expect.objectContaining(facts) });

it('a saved chaos drill is overwritten only on request', () => {
  const store = emptyStore();
  saveDrill(store, drill('mine'));
  saveDrill(store, drill('mine'));
  expect(() => saveDrill(store, drill('mine', 2))).toThrow(failure({ kind: 'drillExists' }));
  expect(savedIn(store)).toEqual([drill('mine').text]);
  saveDrill(store, { ...drill('mine', 2), replace: true });
  expect(savedIn(store)).toEqual([drill('mine', 2).text]);
  const edited = (seen: number) => saveDrill(store, { ...drill('mine', 3), seen: drill('mine', seen).text });
  expect(() => edited(1)).toThrow(failure({ kind: 'drillExists' }));
  expect(edited(2).text).toBe(drill('mine', 3).text);
  deleteDrill(store, 'mine');
  expect(savedIn(store)).toEqual([]);
});

it('an invalid chaos drill is not saved, and a built-in one cannot be replaced or deleted', () => {
  const store = emptyStore();
  expect(() => saveDrill(store, drill('mine', -1))).toThrow(failure({ kind: 'drillInvalid', line: 2 }));
  expect(() => saveDrill(store, { ...drill('chain'), replace: true })).toThrow(
    failure({ kind: 'drillInvalid', line: 3 }),
  );
  expect(() => deleteDrill(store, 'chain')).toThrow(failure({ kind: 'notFound' }));
  expect(savedIn(store)).toEqual([]);
});

it('every built-in chaos drill has a description that states the question it answers', () => {
  expect(listBuiltInDrills().filter(({ question }) => !question?.endsWith('?'))).toEqual([]);
});
