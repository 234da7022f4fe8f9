import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { copyStateBeforeUpgrade } from './state-copy.ts';
import { openStateFolder } from './state-folder.ts';

/** The database stays open, as after a kill, so its rows are only in its write-ahead log. */
function stateWith(schema: number, releases: readonly string[]) {
  const folder = openStateFolder(mkdtempSync(join(tmpdir(), 'synod-copy-')), 0);
  const database = new DatabaseSync(folder.file('fleet.db'));
  onTestFinished(() => {
    database.close();
    folder.release();
    rmSync(folder.path, { recursive: true });
  });
  database.exec(`PRAGMA journal_mode = WAL; PRAGMA user_version = ${schema}; CREATE TABLE clusters (doc TEXT)`);
  const add = (releaseVersion: string) =>
    database.prepare('INSERT INTO clusters VALUES (?)').run(JSON.stringify({ releaseVersion }));
  releases.forEach(add);
  const open = () => {
    const said: string[] = [];
    copyStateBeforeUpgrade(folder, (text) => said.push(text));
    return said;
  };
  return { folder, copy: folder.file('before-upgrade'), add, open };
}

it.for([
  [5, [], true],
  [6, ['0.8.0-a', '0.7.0-b'], true],
  [6, ['0.8.0-a'], false],
  [6, [], false],
] as const)(
  'a state directory with schema %i and clusters of the releases %j is backed up before migration: %s',
  ([schema, releases, isCopied]) => {
    const { copy, open } = stateWith(schema, releases);
    expect(open().some((text) => text.includes(copy))).toBe(isCopied);
    expect(existsSync(copy)).toBe(isCopied);
  },
);

it("the backup of the state directory before an upgrade is complete and private, but omits an interrupted backup and local test hosts' data", () => {
  const { folder, copy, open } = stateWith(6, ['0.2.0-a']);
  for (const name of ['clusters/c-1/ca.key', 'lab/known_hosts', 'lab/host-1/data', 'before-upgrade.part/half']) {
    mkdirSync(dirname(folder.file(name)), { recursive: true });
    writeFileSync(folder.file(name), name, { mode: 0o644 });
  }
  open();
  const names = globSync('**/*', { cwd: copy }).filter((name) => !name.startsWith('fleet.db'));
  expect(names.toSorted()).toEqual(['clusters', 'clusters/c-1', 'clusters/c-1/ca.key', 'lab', 'lab/known_hosts']);
  expect(['.', 'fleet.db', ...names].filter((name) => statSync(join(copy, name)).mode & 0o077)).toEqual([]);
  expect(readFileSync(join(copy, 'clusters/c-1/ca.key'), 'utf8')).toBe('clusters/c-1/ca.key');
  const database = new DatabaseSync(join(copy, 'fleet.db'));
  expect(database.prepare('SELECT doc FROM clusters').all()).toHaveLength(1);
  database.close();
});

it('whether a state directory needs a backup before an upgrade is checked only once', () => {
  const { copy, add, open } = stateWith(6, []);
  open();
  add('0.1.0-adopted');
  expect([open(), existsSync(copy)]).toEqual([[], false]);
});

it('whether a state directory needs a backup before an upgrade is checked again if only the previous release has checked it', () => {
  const { folder, copy, open } = stateWith(6, ['0.7.0-a']);
  writeFileSync(folder.file('upgrade-checked'), '');
  expect([open().length, existsSync(copy)]).toEqual([1, true]);
});

it('startup fails if the backup of the state directory before an upgrade is incomplete, and the next start tries again', () => {
  const { folder, copy, open } = stateWith(5, []);
  symlinkSync('loop', folder.file('loop'));
  expect(open).toThrow('cannot be copied');
  expect(globSync(`${copy}*`)).toEqual([]);
  rmSync(folder.file('loop'));
  expect([open().length, existsSync(copy)]).toEqual([1, true]);
});
