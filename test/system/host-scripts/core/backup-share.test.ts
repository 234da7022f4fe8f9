/** A share as 0.4.0 left it: every file has mode 0600, and the nodes' user has another uid on each host. */
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  mergeBackupListings,
  listBackupsPerLocation,
  backupLocationsOf,
  type ScheduledBackupDeps,
  withArchivedSegments,
} from '../../../../electron/engine/backups/scheduled.ts';
import { findStoredArchive } from '../../../../electron/engine/changes/generations/restore/point-in-time/find-store.ts';
import { replayToTarget } from '../../../../electron/engine/changes/generations/restore/point-in-time/replay-to-target.ts';
import type { ReadOnlyShellScript } from '../../../../electron/engine/hosts/port/script.ts';
import type { StoredCluster } from '../../../../electron/engine/state/store/records.ts';
import { nodeBundle } from '../../../fixtures/built.ts';
import { RecordedLog, type StoreFile } from '../../../fixtures/recorded-log.ts';

const [A, B, C] = [62_001, 62_002, 62_003];

/** Runs the real scripts. A host's id is the uid of its login. */
const port = {
  connect: async () => undefined,
  async read<I, O>(
    script: ReadOnlyShellScript<I, O>,
    given: I,
    at: { login: { hostId: number }; stdoutTo?: Writable },
  ) {
    const { command, stdin: input } = script.shell(given) as { command: string; stdin?: string };
    const uid = at.login.hostId;
    const stdout = execFileSync('/bin/sh', ['-c', command], { input, uid, gid: uid, cwd: '/', stdio: 'pipe' });
    at.stdoutTo?.end(stdout);
    return script.read(stdout.toString(), given);
  },
};

/** Host A has written the backup, and each of `senders` one segment with one write. */
function share({ hosts, senders }: Record<'hosts' | 'senders', number[]>) {
  const [path, log] = [mkdtempSync(join(tmpdir(), 'sy-share-')), new RecordedLog()];
  onTestFinished(() => rmSync(path, { recursive: true }));
  const [segments, folder] = [join(path, `${log.generationId}.log`), join(path, 'work')];
  for (const one of [segments, folder]) mkdirSync(one);
  for (const one of [path, segments]) chmodSync(one, 0o755);
  const write = ({ name, bytes }: StoreFile, uid: number) => {
    writeFileSync(join(path, name), bytes, { mode: 0o600 });
    chownSync(join(path, name), uid, uid);
  };
  for (const file of log.backup(1000)) write(file, A);
  for (const [at, uid] of senders.entries()) {
    log.put({ key: `key-${at}` }, 2000 + at);
    write(log.piece(2000 + at), uid);
  }
  const duties = { backups: { store: { kind: 'folder', path } } };
  const cluster = { clusterId: log.generationId, name: 'orders', place: 'home', duties } as StoredCluster;
  const members = hosts.map((hostId) => ({ hostId, nodeId: 'n-00000001', dataFolder: null }));
  const deps = {
    port,
    store: { listClusters: () => [cluster], listMembers: () => members, listLeaving: () => [] },
    hosts: { get: (hostId: number) => ({ hostId, name: `db${hostId}`, facts: { home: path } }) },
    resources: { nodeExecutable: process.execPath, nodeBundlePath: nodeBundle },
  } as unknown as ScheduledBackupDeps;
  const order = { resources: deps.resources, target: { kind: 'latest' }, to: join(folder, 'result') } as const;
  const work = { folder, identity: '', signal: new AbortController().signal, show: () => undefined };
  return {
    segments,
    list: async () =>
      mergeBackupListings(
        await withArchivedSegments(
          await listBackupsPerLocation(await backupLocationsOf(deps, cluster), cluster.clusterId),
        ),
      ),
    restore: async () => replayToTarget(await findStoredArchive(deps, { target: order.target }), order, work),
  };
}

describe.skipIf(process.getuid?.() !== 0)('a backup share on which each host can read only its own files', () => {
  it('is listed and restored through all hosts together', async () => {
    const { list, restore } = share({ hosts: [C, B, A], senders: [A, B, B, C, A, B] });
    expect(await list()).toMatchObject({ periods: [{ to: { revision: 7 } }], gaps: [], unknown: [] });
    expect(await restore()).toMatchObject({ description: { revision: 7, replayed: { doubts: [] } } });
  });

  it('is restored if only one host can open the directory of the archived log segments', async () => {
    const { segments, list, restore } = share({ hosts: [A, B, C], senders: [B, B] });
    chownSync(segments, B, B);
    chmodSync(segments, 0o2700);
    expect(await list()).toMatchObject({ periods: [{ to: { revision: 3 } }] });
    expect(await restore()).toMatchObject({ description: { revision: 3 } });
  });

  it('refuses to restore an earlier revision as the latest if no host can read the last log segment', async () => {
    const { list, restore } = share({ hosts: [A, B], senders: [B, C] });
    expect(await list()).toMatchObject({
      gaps: [{ from: { revision: 2 } }],
      unknown: [{ reason: 'permission denied' }],
    });
    await expect(restore()).rejects.toMatchObject({ failure: { kind: 'badPiece', remedies: [{ revision: 2 }] } });
  });
});
