import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findPartialBackups, describePartialBackups } from './backups.ts';

describe('the search for partial backup files', () => {
  let folder = '';
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'sy-left-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('lists each file with its size, and deletes none', async () => {
    writeFileSync(join(folder, 'a.backup.0123abcd.part'), `SYNODBK1${'x'.repeat(2 ** 20)}`);
    writeFileSync(join(folder, 'b.backup.0123abcd.part'), '');
    const leftovers = await findPartialBackups(folder);
    expect(leftovers.map(({ path }) => path)).toEqual(
      ['a', 'b'].map((name) => join(folder, `${name}.backup.0123abcd.part`)),
    );
    expect(describePartialBackups(leftovers)).toMatch(
      /a\.backup\.0123abcd\.part \(1 MiB, last written 20.*Remove them unless/,
    );
    expect(readdirSync(folder)).toHaveLength(2);
  });

  it('finds nothing among unrelated files, or in a missing directory', async () => {
    writeFileSync(join(folder, 'film.0123abcd.part'), 'somebody else’s');
    writeFileSync(join(folder, 'a.backup'), 'SYNODBK1');
    writeFileSync(join(folder, 'a.part'), 'SYNODBK1');
    expect(await findPartialBackups(folder)).toEqual([]);
    expect(describePartialBackups([])).toBe('');
    expect(await findPartialBackups(join(folder, 'none'))).toEqual([]);
  });
});
