/** A console's SQLite database stays in memory from one run to the next, with its prepared statements. */
import { existsSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { openFleetFile } from '../../../../electron/engine/state/store/fleet-file.ts';
import { migrateFleetFile } from '../../../../electron/engine/state/store/schema.ts';
import { remembered } from '../node/certificates.ts';
import { swap } from '../virtual/swap.ts';
import { currentRuntime, ofEachSeed } from '../virtual/virtual-time.ts';

const databases = ofEachSeed(() => new Map<string, ReturnType<typeof create>>());

export function reuseDatabases(): void {
  swap(openFleetFile, () => (path) => {
    const kept = (existsSync(path) && databases().get(path)) || create(path);
    databases().set(path, kept);
    let isOpen = true;
    const opened = () => {
      if (!isOpen) throw new Error('database is not open');
      return kept;
    };
    const close = () => {
      isOpen = false;
      if (kept.database.isTransaction) kept.database.exec('ROLLBACK');
    };
    return {
      prepare: (sql) => opened().statementOf(sql),
      exec: (sql) => opened().database.exec(sql),
      close,
    } as DatabaseSync;
  });
}

function create(path: string) {
  // The file's inode tells consoles apart.
  writeFileSync(path, '');
  const database = new DatabaseSync(':memory:');
  currentRuntime().atEnd(() => database.close());
  migrateFleetFile(database, path);
  return { database, statementOf: remembered((sql) => database.prepare(sql)) };
}
