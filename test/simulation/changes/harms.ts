/** What a change does to clients, judged from their own record and from the nodes' disks. It asks no console. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientFiles } from '../../fixtures/engine/client-files.ts';
import { clientTlsErrorOf } from '../fleet/node/certificates.ts';
import type { NodeProcess } from '../fleet/node/process.ts';
import type { Stage } from '../fleet/stories/stage.ts';
import { CLUSTER, STANDBY } from '../fleet/world.ts';

export type Harm = 'stops writes' | 'locks a client out' | 'loses writes';

/** Planned work pauses writes for less than this. */
const PLANNED_GAP_MS = 1000;
/** A leader that dies cannot hand over, so clients wait for an election and for their own timeout. */
export const ELECTION_GAP_MS = 5000;
const WRITE_EVERY_MS = 250;
/** Shorter than any restart of a node. */
const POLL_MS = 50;
const BOOTED_MS = 6000;

/** Clients reach the cluster and its standby, as behind one load balancer. */
const uses = ({ node }: NodeProcess) => [CLUSTER, STANDBY].includes(node.config.clusterName);
const runningOn = ({ nodes }: Stage) => nodes.running().filter(uses);
const hasQuorum = (stage: Stage) => stage.generationsWithQuorum(runningOn(stage)).size > 0;

/** A writer, and a client that never replaces its `files`, work beside `change`. */
export async function harmsOf(
  change: () => Promise<void>,
  { stage, files, maxGapMs = PLANNED_GAP_MS }: { stage: Stage; files: ClientFiles; maxGapMs?: number | undefined },
): Promise<Harm[]> {
  const { clients, scheduler } = stage;
  const harms = new Set<Harm>();
  let isOver = false;
  clients.addWriter({ everyMs: WRITE_EVERY_MS, isOver: () => isOver, uses });
  const poll = () => {
    if (isOver) return;
    scheduler.after(POLL_MS, poll);
    if (isRefusedByANode(stage, files)) harms.add('locks a client out');
    // An outage that began before the change is not its fault.
    const last = clients.acknowledged.at(-1);
    if (last && (scheduler.nowMs - last.atMs >= maxGapMs || !hasQuorum(stage))) harms.add('stops writes');
  };
  poll();
  await sleep(PLANNED_GAP_MS);
  await change();
  await sleep(maxGapMs + PLANNED_GAP_MS);
  isOver = true;
  const standby = runningOn(stage).filter(({ node }) => node.config.clusterName === STANDBY);
  const endpoints = [...files.endpoints, ...standby.map(({ endpoint }) => endpoint)];
  if (runningOn(stage).length > 0 && !(await stage.admitted({ ...files, endpoints })).includes(true))
    harms.add('locks a client out');
  if (await hasLostWrites(stage)) harms.add('loses writes');
  return [...harms].sort();
}

function isRefusedByANode(stage: Stage, files: ClientFiles): boolean {
  return runningOn(stage).some(({ certificates, machine }) =>
    machine.addresses.every((address) => clientTlsErrorOf(certificates, files, address) !== null),
  );
}

/** If a quorum is left, all hosts first lose power, so that only the disks count. */
async function hasLostWrites(stage: Stage): Promise<boolean> {
  await sleep(PLANNED_GAP_MS);
  if (hasQuorum(stage)) {
    const hosts = stage.hosts.all.filter(({ isUp }) => isUp);
    for (const host of hosts) host.powerOff();
    for (const host of hosts) host.powerOn();
    await sleep(BOOTED_MS);
  }
  const running = runningOn(stage).filter(({ deps }) => deps.port.machine.admin.freeze === null);
  if (running.length === 0) return stage.clients.acknowledged.length > 0;
  return running.some((process) => stage.clients.missingAt(process).length > 0);
}
