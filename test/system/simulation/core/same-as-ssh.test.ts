/** The simulated host and a real SSH host give the same outputs and exit codes, and are left with the same files. */
import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SUPERSEDED_MARKER_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import {
  firstStartPathOf,
  dataDirUnder,
  oldGenerationFolder,
  stagedInputsFolder,
} from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { findClusters } from '../../../../electron/engine/changes/sharing/adoption/found-on-host.ts';
import { listBackups, readBackupFile } from '../../../../electron/engine/backups/place-scripts.ts';
import {
  listDataFolders,
  readHostFile,
  surveyNodeData,
} from '../../../../electron/engine/changes/generations/data-folders/salvage-scripts.ts';
import {
  fenceNodeData,
  revertConfigAndStopNode,
  rollBackNodeGeneration,
} from '../../../../electron/engine/changes/generations/steps/fence.ts';
import { listHostBaseline } from '../../../../electron/engine/changes/install/host/baseline.ts';
import { LOCK_LOST_EXIT_CODE } from '../../../../electron/engine/changes/install/host/lock-fence.ts';
import { sha256 } from '../../../../electron/engine/changes/install/host/inspect-host.ts';
import { observeHost } from '../../../../electron/engine/changes/install/host/observe-script.ts';
import {
  applyHostSteps,
  FOREIGN_FILE_EXIT_CODE,
} from '../../../../electron/engine/changes/install/host/step-script.ts';
import type { HostStep } from '../../../../electron/engine/changes/install/plan/host-plan.ts';
import type { HostResource } from '../../../../electron/engine/changes/install/plan/resources.ts';
import { runOperatorCommand } from '../../../../electron/engine/changes/hosts/maintenance/reboot-host.ts';
import { probeDisks } from '../../../../electron/engine/changes/members/check-in-place.ts';
import { configuredDataDir } from '../../../../electron/engine/changes/install/host/configured-data-dir.ts';
import {
  checkFreeSpace,
  moveDataFolder,
  removeEmptyFolders,
  TARGET_EXISTS_EXIT_CODE,
} from '../../../../electron/engine/changes/members/move-scripts.ts';
import {
  changeLockOrClusterRecord,
  type HostRecordChange,
  readLockAndClusterRecord,
} from '../../../../electron/engine/changes/sharing/record/ask-host.ts';
import {
  changeAuditLog,
  type AuditLogChange,
  readAuditLog,
  auditLogStateOf,
} from '../../../../electron/engine/changes/sharing/record/audit-script.ts';
import { lockFileLines } from '../../../../electron/engine/changes/sharing/record/lock-file.ts';
import {
  listOldGenerations,
  removeOldGenerations,
} from '../../../../electron/engine/changes/generations/restore/set-aside-data.ts';
import { pingHostScript, hasFolderScript } from '../../../../electron/engine/hosts/port/probes.ts';
import { sshSession } from '../../../../electron/engine/hosts/port/ssh-transport.ts';
import type { HostSession } from '../../../../electron/engine/hosts/port/transport.ts';
import { SshPool } from '../../../../electron/engine/hosts/ssh/pool.ts';
import { type SshServer, startEmbedded } from '../../../fixtures/ssh/places.ts';
import type { SimulatedHosts } from '../../../simulation/fleet/host/hosts.ts';
import { playOverSsh, playSimulated, type Stage, type Story } from '../../../simulation/fleet/host/two-hosts.ts';

const nodeId = 'n-00000001';
const clusterId = 'c-00000001';
const generationId = `${clusterId}/2/1700000000000`;
const phase = 'Configuration';
const failed = (exitCode: number) => ({ kind: 'commandFailed', exitCode });

const access = (mode: number) => ({ owner: null, group: null, mode });
const step = (resource: HostResource): HostStep => ({ resource, change: 'update', diff: null, why: '' });

function file(path: string, content: string, secret = false): HostResource {
  return {
    phase,
    kind: 'file',
    path,
    content,
    secret,
    digest: sha256(content),
    access: access(secret ? 0o600 : 0o644),
  };
}

function apply({ run, place }: Stage, steps: readonly HostStep[], more = {}) {
  return run(applyHostSteps, { steps, place: place.name, runDir: place.node(nodeId).runDir, ...more });
}

const write = (stage: Stage, files: Record<string, string>) =>
  apply(
    stage,
    Object.entries(files).map(([path, content]) => step(file(path, content))),
  );

function dataOf(dataDir: string, generation: string) {
  const files = {
    superblock: JSON.stringify({ clusterId: generation }),
    'log/1': generation,
    'snapshots/1': generation,
  };
  return Object.fromEntries(Object.entries(files).map(([name, content]) => [`${dataDir}/${name}`, content]));
}

/** The lock as the operation `token` of the console `holder` sees it. */
function lockOf({ run, place }: Stage, holder: string, token: string) {
  const at = { place, clusterId, holder, token };
  const change = (asked: HostRecordChange) => run(changeLockOrClusterRecord, { ...at, change: asked });
  const owner = { who: 'somebody', consoleId: holder, operationId: token, title: 'A change', sinceUnixMs: 1 };
  const lock = (ttlSeconds: number) => ({ ttlSeconds, lines: lockFileLines({ ttlSeconds, holder, token, owner }) });
  return {
    fence: { path: place.operationLock(clusterId), token, mayVanish: false },
    read: () => run(readLockAndClusterRecord, at),
    take: (ttlSeconds = 90) => change({ kind: 'take', ...lock(ttlSeconds) }),
    renew: () => change({ kind: 'renew', ...lock(90) }),
    write: (sequence: number) =>
      change({ kind: 'write', sequence, text: JSON.stringify({ sequence, by: token }, null, 2) }),
    release: (made: string[] = []) => change({ kind: 'release', made }),
  };
}

describe.skipIf(process.platform !== 'linux')('a simulated host behaves like a real SSH host (needs Linux)', () => {
  const pool = new SshPool({ knownHostsPaths: [] });
  let server: SshServer;
  let session: HostSession;

  beforeAll(async () => {
    server = await startEmbedded();
    session = sshSession(await pool.connection(server.target));
  });
  afterAll(async () => {
    pool.close();
    await server.stop();
  });

  async function onBoth(story: Story, setUp?: (hosts: SimulatedHosts) => void): Promise<void> {
    const real = await playOverSsh(story, { session, user: userInfo().username, folder: server.folder });
    expect(await playSimulated(story, setUp)).toEqual(real);
  }

  it('when a node is installed, inspected, found by another console, and removed', () => {
    const program = { localPath: join(server.folder, 'program'), sha256: sha256('a program'), bytes: 9, mode: 0o755 };
    writeFileSync(program.localPath, 'a program');
    return onBoth(async (stage) => {
      const { run, note, place, home } = stage;
      const { configDir, config, tlsDir, dataDir, versionLinks, unit } = place.node(nodeId);
      const remotePath = place.release('1');
      const scripted: HostResource[] = [
        { phase, kind: 'folder', path: `${home}/.synod/releases/1`, access: access(0o750) },
        { phase, kind: 'folder', path: dataDir, access: access(0o700) },
        file(config, '{}'),
        file(`${tlsDir}/peer.key`, 'a key', true),
        { phase, kind: 'link', path: versionLinks.release, to: '../../releases/2' },
      ];
      const shipped = { path: remotePath, access: access(program.mode), digest: program.sha256, bytes: program.bytes };
      const present = [...scripted, { phase, kind: 'shipped', source: 'release', ...shipped } as const];
      const observe = (resources: readonly HostResource[]) =>
        run(observeHost, { place, nodeId, resources, dataDir, known: [], host: 'host', login: 'login' });
      await observe(present);
      await apply(stage, scripted.map(step));
      const upload = { ...program, remotePath, partPath: `${remotePath}.part`, compress: 'always' } as const;
      expect((await stage.session.upload(upload)).identity).not.toBeNull();
      expect((await stage.session.upload(upload)).identity).toBeNull();
      await write(stage, { [`${dataDir}/peers.json`]: '[]' });
      expect(await observe(present)).toMatchObject({ observed: { filled: new Set([dataDir]) } });
      for (const withKeys of [false, true]) await run(findClusters, { place, withKeys });
      const captured = await stage.session.run(listHostBaseline, { whole: null, folders: [configDir] }, {});
      note(captured.map((line) => line.replace(/ \S+$/, '')));
      expect(await apply(stage, [step(file(dataDir, 'no folder'))])).toEqual(failed(FOREIGN_FILE_EXIT_CODE));
      expect(await apply(stage, scripted.map(step), { onlyWith: `${home}/missing` })).toEqual(
        failed(FOREIGN_FILE_EXIT_CODE),
      );
      const gone: HostResource[] = [
        { phase, kind: 'noService', nodeId, unit },
        { phase, kind: 'noTree', path: configDir },
        { phase, kind: 'noFile', path: remotePath },
        { phase, kind: 'noEmptyFolder', path: place.nodesDir },
        { phase, kind: 'noEmptyFolder', path: `${home}/.synod` },
      ];
      await observe(gone);
      await apply(stage, gone.map(step));
      expect(await run(hasFolderScript, place.nodesDir)).toBe(false);
    });
  });

  it('when two consoles write and read the audit log', () =>
    onBoth(async (stage) => {
      const { run, place } = stage;
      const at = (known: string) => ({ place, nodeId, known: auditLogStateOf(known) });
      const change = (known: string, kind: AuditLogChange['kind'], lines: string) =>
        run(changeAuditLog, { ...at(known), change: { kind, text: lines } });
      expect(await change('', 'append', '\na')).toBeNull();
      const folder: HostResource = { phase, kind: 'folder', path: place.node(nodeId).configDir, access: access(0o700) };
      await apply(stage, [folder, file(place.node(nodeId).config, '{}')].map(step));
      expect(await run(readAuditLog, at(''))).toMatchObject({ kind: 'added', text: '' });
      expect(await change('', 'append', "\n'ä' $(id)")).toMatchObject({ kind: 'written' });
      expect(await change('', 'replace', '\nlate')).toMatchObject({ kind: 'added', text: "\n'ä' $(id)" });
      await change("\n'ä' $(id)", 'append', '\nb');
      expect(await run(readAuditLog, at("\n'ä' $(id)"))).toMatchObject({ kind: 'added', text: '\nb' });
      await change("\n'ä' $(id)\nb", 'replace', '\nb');
      expect(await run(readAuditLog, at('\nlonger'))).toEqual({
        kind: 'other',
        state: auditLogStateOf('\nb'),
        text: '\nb',
      });
    }));

  it('when two consoles compete to lock and redefine a cluster', () =>
    onBoth(async (stage) => {
      const [first, again, second] = [
        lockOf(stage, 'k-1', 'o-1'),
        lockOf(stage, 'k-1', 'o-2'),
        lockOf(stage, 'k-2', 'o-3'),
      ];
      expect(await apply(stage, [], { fence: first.fence })).toEqual(failed(LOCK_LOST_EXIT_CODE));
      await apply(stage, [], { fence: { ...first.fence, mayVanish: true } });
      expect(await first.take()).toMatchObject({ done: 'taken' });
      expect(await second.take()).toMatchObject({ done: null, kept: { lock: 'held' } });
      await first.renew();
      for (const sequence of [2, 2, 3]) await first.write(sequence);
      await second.write(4);
      await second.release();
      await again.take(0);
      await first.renew();
      await first.write(5);
      expect(await second.take()).toMatchObject({ done: 'taken', kept: { lock: 'expired' } });
      expect(await apply(stage, [], { fence: { ...again.fence, mayVanish: true } })).toEqual(
        failed(LOCK_LOST_EXIT_CODE),
      );
      await second.release([`${stage.home}/.synod`, `${stage.home}/.synod/locks`]);
      await second.renew();
      await write(stage, { [first.fence.path]: 'of somebody else' });
      await first.take();
      expect(await first.read()).toMatchObject({ kept: { lock: 'foreign' } });
    }));

  it('when node data is superseded, set aside, put back and deleted', () =>
    onBoth(async (stage) => {
      const { run, place } = stage;
      const paths = place.node(nodeId);
      const { dataDir, config } = paths;
      const { fence, take } = lockOf(stage, 'k-1', 'o-1');
      const at = { node: { place, member: { nodeId }, dataDir }, generationId, fence };
      const setAside = step({ phase, kind: 'setAside', path: dataDir, node: paths, generation: 2 });
      const begin = async () => {
        await run(fenceNodeData, at);
        await apply(stage, [{ ...setAside, to: oldGenerationFolder(dataDir, 1) }]);
        const configured = { [config]: '{"generation":{"number":2}}', [firstStartPathOf(paths, 2)]: 'born' };
        await write(stage, { ...dataOf(dataDir, generationId), ...configured });
      };
      await write(stage, { ...dataOf(dataDir, clusterId), [config]: '{}', [`${dataDir}/recorder/1`]: 'flight' });
      expect(await run(fenceNodeData, at)).toEqual(failed(LOCK_LOST_EXIT_CODE));
      await take();
      expect(await run(fenceNodeData, { ...at, onlyBelow: 2 })).toBe(true);
      await run(rollBackNodeGeneration, { ...at, generationId: `${clusterId}/2/5`, staysFenced: false });
      for (const staysFenced of [true, false]) {
        await begin();
        await run(revertConfigAndStopNode, { ...at, steps: staysFenced ? null : [step(file(config, '{}'))] });
        await run(rollBackNodeGeneration, { ...at, staysFenced });
      }
      await begin();
      expect(await run(fenceNodeData, { ...at, onlyBelow: 2 })).toBe(false);
      await write(stage, { [`${oldGenerationFolder(dataDir, 7)}/${SUPERSEDED_MARKER_FILE}`]: generationId });
      expect(await run(listOldGenerations, { dataDir, config })).toMatchObject([{ generation: 1 }, { generation: 2 }]);
      await write(stage, {
        [`${oldGenerationFolder(dataDir, 1)}.part/log/1`]: 'half',
        [`${oldGenerationFolder(dataDir, 12)}/log/1`]: 'other',
        [`${stagedInputsFolder(paths.stateDir)}/2-5-disks/entries-0`]: 'values',
        [`${stagedInputsFolder(paths.stateDir)}/2-5-disks/sources.json`]: '["a\\tb %s"]',
        [`${stagedInputsFolder(paths.stateDir)}/2-6-disks/snapshot.part`]: 'interrupted',
      });
      await run(listDataFolders, { place, nodeId, dataDir, generation: 2, withSetAside: true });
      expect(await run(listDataFolders, { place, nodeId, dataDir, generation: 1, withSetAside: false })).toMatchObject({
        paths: [dataDir, oldGenerationFolder(dataDir, 1), `${oldGenerationFolder(dataDir, 1)}.part`],
        staged: [{ names: ['entries-0', 'sources.json'], index: '["a\\tb %s"]' }],
        supersededBy: generationId,
      });
      await run(removeOldGenerations, { place: place.name, dataDir, fence });
    }));

  it.each([
    ['was emptied', {}, ['lost']],
    ['has its data set aside', { 'log/1': 'kept' }, []],
  ])('when an abandoned recovery rolls back a node that %s', (_, aside, incarnations) =>
    onBoth(async (stage) => {
      const { run, place } = stage;
      const paths = place.node(nodeId);
      const { dataDir, config } = paths;
      const { fence, take } = lockOf(stage, 'k-1', 'o-1');
      await write(stage, dataOf(dataDir, generationId));
      for (const [name, content] of Object.entries<string>(aside))
        await write(stage, { [`${oldGenerationFolder(dataDir, 1)}/${name}`]: content });
      await take();
      const node = { place, member: { nodeId }, dataDir };
      const votedIn = { id: clusterId, number: 1, startedAtUnixMs: 5 };
      await run(revertConfigAndStopNode, { node, fence, votedIn, steps: [step(file(config, '{}'))] });
      const printed = new PassThrough();
      await run(readHostFile, firstStartPathOf(paths, 1), { stdoutTo: printed });
      expect(String(printed.read()).match(/(?<="incarnation":")\w+/g) ?? []).toEqual(incarnations);
    }),
  );

  it('when data is moved, moved back, and moved permanently', () =>
    onBoth(async (stage) => {
      const { run, place, home } = stage;
      const { dataDir, config, stateDir } = place.node(nodeId);
      const { fence, take } = lockOf(stage, 'k-1', 'o-1');
      const folders = {
        place: place.name,
        old: dataDir,
        new: dataDirUnder(`${home}/disk`, nodeId),
        config,
        isBegun: false,
      };
      const copy = (isBegun: boolean) =>
        run(moveDataFolder, { folders: { ...folders, isBegun }, fence, action: { kind: 'copy' } });
      expect(await run(checkFreeSpace, folders)).toEqual(failed(1));
      await write(stage, { ...dataOf(dataDir, clusterId), [config]: '{"dataDir": "data"}' });
      expect(await run(configuredDataDir, config)).toBe(dataDir);
      await run(probeDisks, { folders: { old: stateDir, new: home }, oldDataDir: dataDir, withinSeconds: 30 });
      await run(checkFreeSpace, folders);
      expect(await copy(false)).toEqual(failed(LOCK_LOST_EXIT_CODE));
      await take();
      await copy(false);
      await run(listDataFolders, { place, nodeId, dataDir, generation: 1, withSetAside: false });
      expect(await run(checkFreeSpace, folders)).toEqual(failed(TARGET_EXISTS_EXIT_CODE));
      await run(moveDataFolder, { folders, fence, action: { kind: 'undo', isChosen: true } });
      await run(removeEmptyFolders, [`${home}/disk`, dataDir]);
      await copy(false);
      await copy(true);
      await write(stage, { [config]: JSON.stringify({ dataDir: folders.new }), [`${dataDir}/lock`]: '' });
      expect(await copy(true)).toEqual(failed(TARGET_EXISTS_EXIT_CODE));
      await run(moveDataFolder, { folders, fence, action: { kind: 'delete', isChosen: false } });
    }));

  it('when files are read, or are missing', () => {
    const programPath = join(server.folder, 'empty');
    writeFileSync(programPath, '');
    return onBoth(async (stage) => {
      const { run, place, home } = stage;
      const [path, missing] = [`${home}/backup`, `${home}/missing`];
      await write(stage, { [path]: 'its content' });
      const [first, second] = [new PassThrough(), new PassThrough()];
      const read = Promise.all([text(first), text(second)]);
      await run(readHostFile, path, { stdoutTo: first });
      await run(readBackupFile, { path, asNode: false }, { stdoutTo: second });
      expect(await read).toEqual(['its content', 'its content']);
      expect(await run(readHostFile, missing)).toEqual(failed(1));
      for (const mayBeMissing of [true, false])
        await run(listBackups, { path: missing, asNode: false, clusterId, mayBeMissing });
      const source = { dataDir: missing, stateDir: missing };
      expect(await run(surveyNodeData, { source, place, runtimeVersion: '1', programPath })).toEqual(failed(1));
    });
  });

  it('when a command fails, is cancelled, or is not answered in time', () => {
    let commands = 0;
    return onBoth(
      async ({ run }) => {
        expect(await run(runOperatorCommand, 'false')).toEqual(failed(1));
        expect(await run(runOperatorCommand, 'sleep 5', { timeoutMs: 1500 })).toMatchObject({ kind: 'outcomeUnknown' });
        expect(await run(pingHostScript, null, { signal: AbortSignal.abort() })).toMatchObject({ kind: 'aborted' });
        expect(await run(pingHostScript, null)).toBeUndefined();
      },
      (hosts) => {
        hosts.onCall = ({ name }) => (name === 'runCommand' && ++commands === 2 ? { answersAfterMs: 5000 } : undefined);
      },
    );
  });
});
