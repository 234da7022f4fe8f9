import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { exitReasonOf, noRestartExitCodes } from '../shared/contract/common/exit-codes.ts';
import { systemErrorOf } from '../shared/contract/common/system-error.ts';
import { type NodeExitStatus, exitForDiskError, exitForStartError } from './exits.ts';
import { ListenError } from '../server/net/listen.ts';
import { DataMismatchError } from '../storage/errors.ts';

const failure = (code: string) => Object.assign(new Error(code), { code });
const reasonOf = ({ code }: NodeExitStatus) => exitReasonOf({ code, signal: null });

function dataFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'synod-exits-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test.for([
  ['ENOSPC', 'diskFull'],
  ['EMFILE', 'outOfDescriptors'],
  ['ENFILE', 'outOfDescriptors'],
  ['EACCES', 'accessDenied'],
  ['EPERM', 'accessDenied'],
  ['EROFS', 'diskReadOnly'],
] as const)('%s always allows a restart, and does not count as a disk failure', ([code, reason]) => {
  const folder = dataFolder();
  const exits = [
    exitForDiskError(folder, failure(code)),
    exitForDiskError(folder, failure(code)),
    exitForStartError(folder, failure(code)),
    exitForStartError(folder, new DataMismatchError('cannot be looked at', { cause: failure(code) })),
  ];
  expect(exits.map(reasonOf)).toEqual([reason, reason, reason, reason]);
  expect(exits.filter((exit) => noRestartExitCodes.has(exit.code))).toEqual([]);
  expect(reasonOf(exitForDiskError(folder, failure('EIO')))).toBe('diskFailed');
});

test('a disk error at startup stops the node without further restarts the second time, or at once if the error cannot be recorded', () => {
  const folder = dataFolder();
  const exits = [folder, folder, join(folder, 'gone')].map((dataDir) => exitForStartError(dataDir, failure('EIO')));
  expect(exits.map(reasonOf)).toEqual(['diskFailed', 'diskStoodDown', 'diskStoodDown']);
});

test('EACCES on a listening port makes the node exit as portUnavailable, not with a disk error, and name the address', () => {
  const error = new ListenError('', { cause: Object.assign(failure('EACCES'), { address: '::1', port: 443 }) });
  expect(reasonOf(exitForStartError('/data', error))).toBe('portUnavailable');
  expect(systemErrorOf(error)).toEqual({ code: 'EACCES', address: '[::1]:443' });
});
