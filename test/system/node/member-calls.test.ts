/** etcdctl changes the members of real nodes, whichever of them it asks. */
import { afterEach, expect, test } from 'vitest';
import { etcdMemberIdOf } from '../../../cluster-node/server/api/services/basics/etcd-ids.ts';
import { etcdctlOf } from '../../fixtures/etcd/node-clients.ts';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const WAIT_MS = 60_000;
const idOf = ({ member }: TestNode) => etcdMemberIdOf(member.nodeId).toString(16);

let cluster: TestCluster;
afterEach(() => cluster.close());

test.skipIf(!hasEtcdctl)(
  'etcdctl adds, updates, promotes and removes members at any node (skipped: no etcdctl where it is not installed)',
  { timeout: 240_000 },
  async () => {
    const calm = { electionTimeoutMs: 1500 };
    cluster = await createTestCluster(2, calm);
    const leader = await cluster.begin(WAIT_MS);
    const follower = cluster.node(3 - leader.member.memberSlot);
    const etcdctl = await etcdctlOf(cluster, follower);
    /** Repeats the command until it says this: a change of leader may refuse it, or lose its answer. */
    const says = (words: string, text: RegExp) =>
      expect.poll(() => etcdctl(words).catch(String), { timeout: WAIT_MS }).toMatch(text);
    const [firstPort = 0, peerPort = 0, clientPort = 0] = await freePorts(3);
    const at = (port: number) => `--peer-urls=https://127.0.0.1:${port}`;

    await says('member add x --peer-urls=https://127.0.0.1:70000', /URLs are invalid/);
    await says(`member add x ${at(leader.member.peerPort)}`, /Peer URLs already exists/);
    await says('member remove 1234', /member not found/);
    await says(`member promote ${idOf(leader)}`, /only promote a learner member\n/);
    await says(`member update ${idOf(follower)} ${at(peerPort)}`, /stop it first/);

    await says(`member add x ${at(firstPort)}`, /added to cluster|already exists/);
    const joiner = await cluster.join({
      memberSlot: 3,
      nodeId: 'n-test0003',
      name: 'node-3',
      address: '127.0.0.1',
      peerPort,
      clientPort,
    });
    await says(`member promote ${idOf(joiner)}`, /in sync with leader/);
    await says(`member update ${idOf(joiner)} ${at(peerPort)}`, /updated in cluster/);
    await follower.kill();
    follower.start();
    await follower.ready();
    await says('member list', new RegExp(`node-3, https://127.0.0.1:${peerPort}, .*true`));

    joiner.editConfig((config) => Object.assign(config, calm));
    joiner.start();
    await says(`member promote ${idOf(joiner)}`, /promoted in cluster|a learner member\n/);
    await cluster.level(cluster.nodes, WAIT_MS);

    await joiner.kill();
    // A member counts as present for a moment after its connection has ended.
    const missesJoiner = async (node: TestNode) =>
      (await node.sample()).peers.some(
        ({ memberSlot, heardMsAgo }) => memberSlot === 3 && (heardMsAgo ?? Infinity) > calm.electionTimeoutMs,
      );
    await until('its loss to be seen', async () => (await missesJoiner(leader)) && missesJoiner(follower), WAIT_MS);
    await says(`member remove ${idOf(leader)}`, /node-3 \(member 3\) would be missing/);
    joiner.start();
    await cluster.level(cluster.nodes, WAIT_MS);

    const leaving = await cluster.leader(cluster.nodes, WAIT_MS);
    const [staying] = cluster.nodes.filter((node) => node !== leaving) as [TestNode];
    const viaLeaving = await etcdctlOf(cluster, leaving);
    await until(
      'the leader to remove itself',
      async () => {
        await viaLeaving(`member remove ${idOf(leaving)}`).catch(String);
        return !(await staying.sample()).configuration.voters.includes(leaving.member.memberSlot);
      },
      WAIT_MS,
    );
    const viaStaying = await etcdctlOf(cluster, staying);
    await until('a write', () => viaStaying('put a b'), WAIT_MS);
  },
);
