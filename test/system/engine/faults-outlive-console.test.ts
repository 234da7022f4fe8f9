/**
 * Kills the engine and all agents at random moments of drills, and watches the hosts directly: every fault must end by
 * itself and leave nothing. `SYNOD_KILL_MOMENTS=100` is the long form; `SYNOD_CRASH_SEED` draws other drills and moments.
 */
import { globSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { callNodeAdmin } from '../../../cluster-node/programs/agent/ask-node.ts';
import { listFaults } from '../../../cluster-node/programs/agent/faults.ts';
import { type NodeFolder, openNodeFolder } from '../../../cluster-node/programs/agent/node-folders.ts';
import { findNodePause } from '../../../cluster-node/programs/supervisor/pause-holder.ts';
import { identifyProcess, signalProcess } from '../../../cluster-node/programs/supervisor/process-identity.ts';
import { findNodeProcess } from '../../../cluster-node/programs/supervisor/run-records.ts';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import {
  canActInLayer,
  faultDescriptionOf,
  faultKinds,
  faultSettings,
  type FaultSettingName,
} from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { hostPaths, nodeLayout } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { inDefaultUnit, defaultUnitOf } from '../../../electron/shared/fault-forms.ts';
import { crashSeed, eventually, PATIENCE_MS } from '../../fixtures/crash/patience.ts';
import { cleanUp } from '../../fixtures/engine/engine-under-test.ts';
import { killWhen } from '../../fixtures/engine/kill-engine.ts';
import { measured } from '../../fixtures/measured.ts';
import { DrilledCluster, drillOf } from './drilled-cluster.ts';

const MOMENTS = Number(process.env['SYNOD_KILL_MOMENTS'] ?? 3);
/** The time includes the start of a node, so only the long form, on a quiet machine, can insist on 2 s. */
const GRACE_MS = process.env['SYNOD_KILL_MOMENTS'] ? 2000 : PATIENCE_MS;
const TTL_MS = 2000;

const harsh: Partial<Record<FaultSettingName, number>> = { delay: 300, jitter: 50, loss: 0.5, up: 100 };
const kindsWithoutRoot = faultKinds.filter((kind) => canActInLayer('node', kind));
const steps = kindsWithoutRoot.map((kind) => {
  const { on, settings } = faultDescriptionOf(kind);
  const entries = settings.map((name) => {
    const setting = faultSettings[name];
    return `${name}: ${inDefaultUnit(setting, harsh[name] ?? setting.usual)} ${defaultUnitOf(setting)}`;
  });
  return [`${kind}: ${on === 'cluster' ? 'all' : 'NODE'}`, ...entries].join(', ');
});

const cluster = new DrilledCluster();
const labRoot = labRootFor(cluster.stateDir);
let name: string;
let folders: NodeFolder[];

beforeAll(async () => {
  vi.stubEnv('NODE_COMPILE_CACHE', join(cluster.stateDir, 'compiled'));
  await cluster.begin(3);
  ({ name } = await cluster.view());
  await cluster.under.engine.close();
  const open = (dir: string) => openNodeFolder(hostPaths('home', dirname(dirname(dirname(dir)))), basename(dir));
  folders = await Promise.all(globSync(`${labRoot}/**/.synod/nodes/n-*`).map(open));
  expect(folders).toHaveLength(3);
}, 180_000);
afterAll(() => cleanUp(cluster.stateDir), 60_000);

/** The processes on this test's own hosts that run `synod-node COMMAND`. */
function processesOf(command: string) {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
      const isOurs = words.includes(`${labRoot}/`) || readlinkSync(`/proc/${pid}/cwd`).startsWith(`${labRoot}/`);
      return isOurs && words.includes(`synod-node.cjs\0${command}\0`) ? (identifyProcess(Number(pid)) ?? []) : [];
    } catch {
      return [];
    }
  });
}

/** Grows with each injection: a node logs those that it takes, and a pause has a process. */
function injections(): number {
  const logs = folders.map(({ nodeDir }) => readFileSync(join(nodeDir, nodeLayout.logFile), 'utf8'));
  return logs.join().split(` for ${TTL_MS} ms: `).length + processesOf('pause').length;
}

/** Asked without an agent. null: the node does not answer, and its host holds no fault. */
const heldBy = (folder: NodeFolder) =>
  listFaults(folder).then(
    ({ faults }) => faults,
    () => null,
  );

/** How long after its last deadline the node answers without any fault, and which kinds it held until then. */
async function followToEnd(folder: NodeFolder, killedAtMs: number) {
  const deadlines = new Map<string, number>();
  const kinds = new Set<string>();
  await eventually(`the end of the faults of ${folder.nodeId}`, async () => {
    const askedAtMs = performance.now();
    const faults = await heldBy(folder);
    for (const { faultId, fault, remainingMs } of faults ?? []) {
      kinds.add(fault.kind);
      if (!deadlines.has(faultId)) deadlines.set(faultId, askedAtMs + Math.min(remainingMs, TTL_MS));
    }
    // A pause that an agent has just ordered may be about to begin.
    const node = faults?.length === 0 && (await findNodeProcess(folder.nodeDir));
    return (node && !findNodePause(node)) || delay(40, false);
  });
  return { kinds: [...kinds], lateMs: performance.now() - Math.max(killedAtMs, ...deadlines.values()) };
}

async function nothingIsLeft(): Promise<true> {
  for (const folder of folders) {
    const sample = await callNodeAdmin(folder, { call: 'sample', params: {}, timeoutMs: 5000 });
    expect(sample).toMatchObject({ faults: [], activeAlarms: [], votes: true, quorumConnected: true });
    for (const { heardMsAgo } of sample.peers) expect(heardMsAgo).toBeLessThan(1000);
    expect(globSync(`${folder.nodeDir}/{downtime.json*,run/pause.json*,data/disk-failed}`)).toEqual([]);
  }
  expect(['run', 'supervise', 'pause', 'agent'].map((command) => processesOf(command).length)).toEqual([3, 3, 0, 0]);
  return true;
}

it(`every injected fault expires although the console and its host agents are killed (${MOMENTS} moments, seed ${crashSeed})`, {
  timeout: MOMENTS * 240_000,
}, async () => {
  const random = new Random(crashSeed);
  const firsts = random.shuffled(steps);
  const ends: { kinds: string[]; lateMs: number }[] = [];
  for (let moment = 0; moment < MOMENTS; moment++) {
    const nodes = random.shuffled(['node-1', 'node-2', 'node-3']);
    const faults = [firsts[moment % firsts.length] ?? '', random.pick(firsts)].map(
      (step, at) => `${step.replace('NODE', nodes[at] ?? '')}, for: ${TTL_MS} ms`,
    );
    const text = drillOf([...faults, 'wait: 300 ms', 'heal: all', ...faults, 'wait: 60 s']);
    // Early moments are drawn more often, because injections are under way then.
    const afterMs = Math.round(1500 * random.next() ** 2);
    const before = injections();
    await killWhen(
      { stateDir: cluster.stateDir, resources: cluster.under.resources, work: ['drill', name, text] },
      async () => {
        await eventually('the first fault', async () => injections() > before || delay(20, false));
        const agents = processesOf('agent');
        expect(agents.length).toBeGreaterThan(0);
        await delay(afterMs);
        for (const agent of agents) signalProcess(agent, 'SIGKILL');
      },
    );
    const killedAtMs = performance.now();
    for (const end of await Promise.all(folders.map((folder) => followToEnd(folder, killedAtMs)))) {
      expect.soft(end.lateMs, `moment ${moment}, ${afterMs} ms into ${faults.join('; ')}`).toBeLessThan(GRACE_MS);
      ends.push(end);
    }
    await eventually('nothing left', nothingIsLeft);
  }
  const kinds = ends.flatMap((end) => end.kinds);
  measured(`leases that outlived the console, of ${new Set(kinds).size} kinds`, kinds.length, 'leases');
  measured(
    'latest answer of a node without faults, after its deadline',
    Math.max(...ends.map(({ lateMs }) => lateMs)),
    'ms',
  );
});
