/** Runs the scripts on folders of this computer. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { configuredDataDirScript } from '../install/host/configured-data-dir.ts';
import {
  copyDataFolderScript,
  deleteOldDataFolderScript,
  NO_SPACE_EXIT_CODE,
  freeSpaceScript,
  TARGET_EXISTS_EXIT_CODE,
  undoDataMoveScript,
} from './move-scripts.ts';

const run = (script: string) => execFileSync('/bin/sh', ['-s'], { input: script, encoding: 'utf8', stdio: 'pipe' });

describe.skipIf(process.platform !== 'linux')('moving the data of a node', () => {
  let root = '';
  const at = (...names: string[]) => join(root, ...names);
  const folders = (isBegun = false) => ({
    place: 'home' as const,
    old: at('node/data'),
    new: at('disk/synod/n-1/data'),
    config: at('node/config.json'),
    isBegun,
  });
  const segment = (folder: string) => readFileSync(join(folder, 'log/1'), 'utf8');

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'sy-move-'));
    mkdirSync(at('node/data/log'), { recursive: true });
    writeFileSync(at('node/data/log/1'), 'votes');
    mkdirSync(at('disk'));
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  it('a move copies and verifies the data, and leaves no data directory in the old place', () => {
    expect(run(freeSpaceScript(folders()))).toMatch(/MiB free/);
    expect(run(copyDataFolderScript(folders()))).toMatch(/1 files, verified/);
    expect(segment(folders().new)).toBe('votes');
    expect(existsSync(folders().old)).toBe(false);
    run(deleteOldDataFolderScript(folders(), { isChosen: false }));
    expect(existsSync(`${folders().old}.moved`)).toBe(false);
    expect(existsSync(at('node'))).toBe(true);
  });

  it('a repeated copy reads from the renamed original directory, whatever a failed node start left in the old place', () => {
    run(copyDataFolderScript(folders()));
    mkdirSync(folders().old);
    writeFileSync(join(folders().old, 'lock'), '');
    writeFileSync(join(folders().new, 'log/1'), 'cut');
    run(copyDataFolderScript(folders(true)));
    expect(segment(folders().new)).toBe('votes');
    expect(segment(`${folders().old}.moved`)).toBe('votes');
    run(deleteOldDataFolderScript(folders(), { isChosen: false }));
    expect(existsSync(folders().old)).toBe(false);
  });

  it('undoing a move puts the data back, and can be repeated', () => {
    writeFileSync(at('node/data/superblock'), '');
    run(copyDataFolderScript(folders()));
    mkdirSync(folders().old);
    writeFileSync(join(folders().old, 'lock'), '');
    for (const _ of ['first', 'second']) run(undoDataMoveScript(folders(), { isChosen: true }));
    expect(segment(folders().old)).toBe('votes');
    expect([readdirSync(at('node')), readdirSync(at('disk'))]).toEqual([['data'], []]);
  });

  it('never removes the folder that the node is configured for', () => {
    const { config } = folders();
    const configure = (dataDir: string) => writeFileSync(config, JSON.stringify({ dataDir }, null, 2));
    writeFileSync(at('node/data/superblock'), '');
    configure('data');
    expect(run(configuredDataDirScript(config))).toBe(`${folders().old}\n`);
    run(copyDataFolderScript(folders()));
    configure(folders().new);
    writeFileSync(join(folders().new, 'log/1'), 'later votes');
    for (const script of [undoDataMoveScript(folders(), { isChosen: true }), copyDataFolderScript(folders(true))])
      expect(() => run(script)).toThrow(/already uses/);
    expect([segment(folders().new), existsSync(folders().old)]).toEqual(['later votes', false]);
  });

  it('gives up a copy that the disk cannot make durable', () => {
    // Like the real program, this one reports errors only for files that it is given.
    const failing = 'case "$*" in *.part/log/1*) echo "Input/output error" >&2; exit 1 ;; esac';
    writeFileSync(at('sync'), `#!/bin/sh\n${failing}\n`, { mode: 0o755 });
    expect(() => run(`PATH='${root}':$PATH\n${copyDataFolderScript(folders())}`)).toThrow(/Input\/output error/);
    expect(segment(folders().old)).toBe('votes');
    expect(readdirSync(at('disk/synod/n-1'))).toEqual([]);
  });

  it('refuses to mistake the leftover copy of an earlier move for the current data', () => {
    writeFileSync(at('node/data/superblock'), '');
    mkdirSync(at('node/data.moved/log'), { recursive: true });
    writeFileSync(at('node/data.moved/log/1'), 'older votes');
    for (const script of [
      freeSpaceScript(folders()),
      copyDataFolderScript(folders()),
      copyDataFolderScript(folders(true)),
    ])
      expect(() => run(script)).toThrow(/data\.moved is an outdated copy/);
    expect(segment(folders().old)).toBe('votes');
    rmSync(at('node/data.moved'), { recursive: true });
    run(copyDataFolderScript(folders()));
    expect(segment(folders().new)).toBe('votes');
  });

  it('syncs the deletion of the old copy to disk', () => {
    run(copyDataFolderScript(folders()));
    const said = run(
      `sync() { echo "synced $2 with [$(ls "$2")]"; }\n${deleteOldDataFolderScript(folders(), { isChosen: true })}`,
    );
    expect(said).toContain(`synced ${at('node')} with []`);
  });

  it('the space check says how much space is needed', () => {
    const disk = `du() { echo 16384; }\ndf() { printf '\\nd 0 0 37888\\n'; }\n`;
    expect(() => run(disk + freeSpaceScript(folders()))).toThrow(
      expect.objectContaining({
        status: NO_SPACE_EXIT_CODE,
        stderr: expect.stringMatching(/^37 MiB are free .* 50 MiB are needed/),
      }),
    );
  });

  it('a move does not touch existing files in the target, and restores the old directory if it cannot continue', () => {
    mkdirSync(folders().new, { recursive: true });
    writeFileSync(join(folders().new, 'theirs'), 'x');
    for (const script of [freeSpaceScript(folders()), copyDataFolderScript(folders())])
      expect(() => run(script)).toThrow(expect.objectContaining({ status: TARGET_EXISTS_EXIT_CODE }));
    expect(segment(folders().old)).toBe('votes');
    const inside = { ...folders(), new: at('node/data/log/n-1/data') };
    expect(() => run(freeSpaceScript(inside))).toThrow(/is inside of/);
    writeFileSync(at('file'), '');
    expect(() => run(copyDataFolderScript({ ...folders(), new: at('file/synod/n-1/data') }))).toThrow(/file/);
    expect(segment(folders().old)).toBe('votes');
    expect(existsSync(`${folders().old}.moved`)).toBe(false);
  });
});
