/** Real nodes, each with a uid and mounts of its own, and the backup destinations that an administrator might give them. */
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, copyFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { onTestFinished } from 'vitest';
import type { BackupSettings } from '../../../cluster-node/shared/contract/services/backups.ts';
import type { ConfigurationChange } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { backupsViewOf } from '../../../electron/engine/monitoring/status/backups-view.ts';
import type { ClusterStatus } from '../../../electron/engine/monitoring/status/cluster-status.ts';
import { nodeBundle, hostRuntime } from '../../fixtures/built.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const SETTINGS = {
  backupEveryMs: 7 * 86_400_000,
  recordChanges: true,
  heartbeatMs: 200,
  electionTimeoutMs: 1000,
} as const;
const COMMON_GID = 61_000;

/** `withoutGroup` lets every user write, and `local` is another file system for each node. */
export type Destination = 'setgid' | 'group' | 'withoutGroup' | 'local';

export class BackupSite {
  readonly cluster: TestCluster;
  members: TestNode[];
  path = '';
  identity = '';
  #duties: { revision: number; backups: BackupSettings } = { revision: 0, backups: {} };

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
    this.members = [...cluster.nodes];
  }

  static async open(): Promise<BackupSite> {
    const site = new BackupSite(await createTestCluster(3, SETTINGS));
    const { root } = site.cluster;
    chmodSync(root, 0o755);
    for (const name of ['share', 'local']) mkdirSync(join(root, name));
    execFileSync('mount', ['-t', 'tmpfs', 'share', join(root, 'share')]);
    onTestFinished(async () => {
      execFileSync('umount', ['--lazy', join(root, 'share')]);
      await site.cluster.close();
    });
    // Other users may not be allowed into the checkout.
    copyFileSync(hostRuntime, join(root, 'node'));
    copyFileSync(nodeBundle, join(root, 'node.cjs'));
    for (const node of site.members) site.start(node);
    await site.cluster.level();
    return site;
  }

  start(node: TestNode): void {
    const [{ root }, uid] = [this.cluster, COMMON_GID + node.member.memberSlot];
    execFileSync('chown', ['-R', `${uid}:${uid}`, node.dir]);
    const asUser = `setpriv --reuid=${uid} --regid=${uid} --groups=${COMMON_GID}`;
    node.startsWith = [
      'unshare',
      '--mount',
      'sh',
      '-c',
      `cd ${root} && mount -t tmpfs local local && exec ${asUser} ./node "$@"`,
    ];
    node.start(node.configPath, join(root, 'node.cjs'));
  }

  sendTo(kind: Destination): void {
    this.path = join(this.cluster.root, kind === 'local' ? kind : `share/${this.#duties.revision}`);
    if (kind !== 'local') {
      mkdirSync(this.path);
      chownSync(this.path, 0, kind === 'withoutGroup' ? 0 : COMMON_GID);
      chmodSync(this.path, { setgid: 0o2770, group: 0o770, withoutGroup: 0o777 }[kind]);
    }
    this.#configure({ store: { kind: 'folder', path: this.path } });
  }

  async replaceKey(): Promise<void> {
    this.identity = await generateX25519Identity();
    this.#configure({ recipients: [await identityToRecipient(this.identity)] });
  }

  async replaceFollower(): Promise<void> {
    const change = (step: ConfigurationChange) =>
      until(step.kind, async () => {
        const result = await (await this.cluster.leader()).admin('reconfigure', { change: step, timeoutMs: 4000 });
        return result.outcome === 'changed' && result.configuration.members;
      });
    const memberSlot = this.cluster.nodes.length + 1;
    const [peerPort = 0, clientPort = 0] = await freePorts(2);
    const member = {
      nodeId: `n-test000${memberSlot}`,
      name: `node-${memberSlot}`,
      address: '127.0.0.1',
      peerPort,
      clientPort,
    };
    const added = await this.cluster.join({ ...member, memberSlot }, await change({ kind: 'addLearner', member }));
    added.editConfig((config) => Object.assign(config, SETTINGS));
    this.#writeDuties(added);
    this.start(added);
    await change({ kind: 'promote', memberSlot });
    const leader = await this.cluster.leader();
    const removed = this.members.find((one) => one !== leader) as TestNode;
    await change({ kind: 'remove', memberSlot: removed.member.memberSlot });
    await removed.kill();
    this.members = [...this.members.filter((one) => one !== removed), added];
  }

  /** Returns the revision after it. */
  async put(): Promise<number> {
    return until('a put', async () => {
      const leader = await this.cluster.leader();
      const client = this.cluster.client(leader);
      await client.put('key', 'value').finally(() => client.close());
      return (await leader.sample()).revision;
    });
  }

  /** What the console would show, and the revision that this promises. null: it promises none. */
  async status() {
    const samples = await this.cluster.level(this.members);
    const leader = samples.find(({ role }) => role === 'leader');
    const members = this.members.map(({ member }, at) => ({ ...member, sample: samples[at] }));
    const view = backupsViewOf({
      cluster: { settings: SETTINGS, duties: this.#duties },
      members,
      leader,
    } as unknown as ClusterStatus);
    const { loss } = view;
    return { ...view, promised: loss?.kind === 'since' ? (leader?.revision ?? 0) - (loss.revisions ?? 0) : null };
  }

  #configure(change: BackupSettings): void {
    this.#duties = { revision: this.#duties.revision + 1, backups: { ...this.#duties.backups, ...change } };
    for (const node of this.members) this.#writeDuties(node);
  }

  #writeDuties({ dir }: TestNode): void {
    writeFileSync(join(dir, 'duties.new'), serializeDuties({ duties: this.#duties, secrets: {} }));
    renameSync(join(dir, 'duties.new'), join(dir, 'duties.json'));
  }
}
