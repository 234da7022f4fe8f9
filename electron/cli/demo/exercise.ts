/**
 * An automatic test of a cluster: writes all the time while the leadership is moved, the leader is killed, and the
 * leader is cut off. Then reads every acknowledged write back from every node. All reported times are measured.
 */

import type { EngineClient } from '../../serve/engine-socket.ts';
import { isolateMember } from '../../shared/partitions.ts';
import { makeChange } from '../running/change.ts';
import { printNote } from '../printing/result.ts';
import { DemoCluster, type DemoNode, retryUntil } from './endpoints.ts';
import { DemoWriter } from './writer.ts';

const PATIENCE_MS = 30_000;
const PARTITION_TTL_MS = 60_000;
/** After this many acknowledged writes, the cluster counts as working again. */
const STEADY_WRITES = 200;

export async function runDemoScenario(client: EngineClient) {
  const cluster = await DemoCluster.connect(client);
  const writer = new DemoWriter(cluster.nodes.map((node) => node.client));
  try {
    writer.start(2 * cluster.nodes.length);
    await writer.progress(STEADY_WRITES, PATIENCE_MS);
    const failover = await exerciseFailover(client, cluster, writer);
    const kill = await exerciseKill(client, cluster, writer);
    const partition = await exercisePartition(client, cluster, writer);
    await writer.stop();
    const writesLost = (await cluster.lost(writer.acknowledged, PATIENCE_MS)).length;
    printNote(
      `${writer.acknowledged.size} writes acknowledged, ${writer.unknownOutcomes} without a response, ${writesLost} lost.`,
    );
    return { writesAcknowledged: writer.acknowledged.size, writesLost, failover, kill, partition };
  } finally {
    await writer.stop();
    cluster.close();
  }
}

async function exerciseFailover(client: EngineClient, cluster: DemoCluster, writer: DemoWriter) {
  const from = await cluster.leaderAmong(cluster.nodes, 0n, PATIENCE_MS);
  const target = other(cluster, from.node);
  printNote(`Transferring leadership from ${from.node.name} to ${target.name}.`);
  const startedAtMs = performance.now();
  await makeChange({ yes: true }, client, {
    request: { kind: 'failover', clusterId: cluster.clusterId, target: target.nodeId },
  });
  const to = await cluster.leaderAmong(cluster.nodes, from.ballot, PATIENCE_MS);
  await writer.progress(STEADY_WRITES, PATIENCE_MS);
  const unavailableMs = writer.longestGapMs(startedAtMs);
  if (to.node !== target) throw new Error(`${to.node.name} leads after the failover, not ${target.name}`);
  return { from: from.node.name, to: to.node.name, unavailableMs };
}

async function exerciseKill(client: EngineClient, cluster: DemoCluster, writer: DemoWriter) {
  const leader = await cluster.leaderAmong(cluster.nodes, 0n, PATIENCE_MS);
  printNote(`Killing the leader, ${leader.node.name}.`);
  const startedAtMs = performance.now();
  const survivors = cluster.nodes.filter((node) => node !== leader.node);
  const killed = makeChange({ yes: true }, client, {
    request: { kind: 'nodeKill', clusterId: cluster.clusterId, nodeId: leader.node.nodeId },
  });
  if (survivors.length > 1) await cluster.leaderAmong(survivors, leader.ballot, PATIENCE_MS);
  await writer.progress(STEADY_WRITES, PATIENCE_MS);
  const unavailableMs = writer.longestGapMs(startedAtMs);
  await cluster.level(leader.node, PATIENCE_MS);
  const caughtUpMs = Math.ceil(performance.now() - startedAtMs);
  await killed;
  return { node: leader.node.name, unavailableMs, caughtUpMs };
}

async function exercisePartition(client: EngineClient, cluster: DemoCluster, writer: DemoWriter) {
  const leader = await cluster.leaderAmong(cluster.nodes, 0n, PATIENCE_MS);
  const others = cluster.nodes.filter((node) => node !== leader.node);
  printNote(`Isolating the leader, ${leader.node.name}.`);
  const links = isolateMember(
    leader.node.memberSlot,
    cluster.nodes.map(({ memberSlot }) => memberSlot),
  );
  const startedAtMs = performance.now();
  await makeChange({ yes: true }, client, {
    request: { kind: 'partition', clusterId: cluster.clusterId, links, ttlMs: PARTITION_TTL_MS },
  });
  const successor = await cluster.leaderAmong(others, leader.ballot, PATIENCE_MS);
  await writer.progress(STEADY_WRITES, PATIENCE_MS);
  const unavailableMs = writer.longestGapMs(startedAtMs);
  printNote(`${successor.node.name} is the new leader. Healing the partition.`);
  const healStartedAtMs = performance.now();
  await makeChange({ yes: true }, client, { request: { kind: 'healAll', clusterId: cluster.clusterId } });
  await Promise.all(cluster.nodes.map((node) => cluster.level(node, PATIENCE_MS)));
  const healedMs = Math.ceil(performance.now() - healStartedAtMs);
  await assertNoFaults(client, cluster.clusterId);
  return { isolated: leader.node.name, newLeader: successor.node.name, unavailableMs, healedMs };
}

function other(cluster: DemoCluster, node: DemoNode): DemoNode {
  const index = cluster.nodes.indexOf(node);
  return cluster.nodes[(index + 1) % cluster.nodes.length] as DemoNode;
}

async function assertNoFaults(client: EngineClient, clusterId: string): Promise<void> {
  await retryUntil('a fault is still active after healing', PATIENCE_MS, async () => {
    const view = (await client.fleet.get()).clusters.find((found) => found.clusterId === clusterId);
    return view?.faults.every((fault) => fault.state === 'healed' || fault.state === 'expired') ? true : null;
  });
}
