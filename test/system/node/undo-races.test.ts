/**
 * An undo on three real nodes, against puts, deletions, leases, compactions, changes of leader and interruptions. The seed
 * chooses them. A watcher judges each revision, and relies on nothing that the undo reports. UNDO_SEEDS=N tries more seeds.
 */
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import type { RevisionSpans } from '../../../cluster-node/shared/contract/clients/revision-spans.ts';
import type { KeyValue } from '../../../cluster-node/shared/contract/etcd/kv.ts';
import {
  CompactionRequest,
  LeaseRevokeRequest,
  type RequestOp,
} from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { runKeyUndo } from '../../../electron/contract/keys/key-undo.ts';
import { deleteOp, putOp } from '../../../electron/engine/keys/kv/guarded-change.ts';
import { DEFAULT_ETCD_TIMEOUTS, EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { failureOf } from '../../../electron/engine/state/failures/failure.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { clusterId, dataConsole } from './data-console.ts';

const SEEDS = Number(process.env['UNDO_SEEDS'] ?? 8);
const KEYS = 120;
/** About eight keys per transaction of the undo. */
const REQUEST_BYTES = 512;

vi.setConfig({ testTimeout: 30_000 * SEEDS });
afterEach(() => vi.restoreAllMocks());

it('an undo of key changes that races with other writes never overwrites a later change, not even briefly', async () => {
  const site = await start();
  for (let seed = 1; seed <= SEEDS; seed++) expect(await race(site, seed), `seed ${seed}`).toEqual([]);
});

it("the test's race checker detects an undo of key changes that writes without checking for later changes", async () => {
  const site = await start();
  vi.spyOn(EtcdClient.prototype, 'writeUnchanged').mockImplementation(async function (
    this: EtcdClient,
    _since,
    writes,
  ) {
    return { written: writes.length, revision: await write(this, writes) };
  });
  let faults: string[] = [];
  for (let seed = 1; seed <= SEEDS && faults.length === 0; seed++) faults = await race(site, seed);
  expect(faults[0]).toMatch(/overwrote/);
});

async function start() {
  const cluster = await createTestCluster(3, { recordChanges: true });
  onTestFinished(() => cluster.close());
  cluster.start();
  return { cluster, ...(await dataConsole(cluster, REQUEST_BYTES)) };
}
type Site = Awaited<ReturnType<typeof start>>;

const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
const put = (key: string, value: string, lease = 0n) =>
  putOp({ key: Buffer.from(key), value: Buffer.from(value), lease });
const del = (key: string) => deleteOp(Buffer.from(key));
const write = async (client: EtcdClient, success: RequestOp[]) =>
  Number((await client.txn({ compare: [], success, failure: [] })).header?.revision);

/** Returns what went wrong. */
async function race(site: Site, seed: number): Promise<string[]> {
  const { cluster, clients } = site;
  await cluster.level();
  const random = new Random(seed);
  const prefix = `${seed}/`;
  const keys = Array.from({ length: KEYS }, (_, at) => `${prefix}${at}`);
  const existing = keys.filter(() => random.chance(0.85));
  const held = keys.filter(() => random.chance(0.05));
  const lease = await clients[0].grantLease(600);
  await write(
    clients[0],
    existing.map((key) => put(key, 'good')),
  );
  const damage = (key: string) =>
    held.includes(key) ? put(key, 'held', lease) : random.chance(0.7) ? del(key) : put(key, 'bad');
  const mistake = await write(clients[0], keys.map(damage));

  const watcher = new Watcher(prefix, mistake, held);
  const watching = watcher.follow(site);
  const running: Promise<unknown>[] = [];
  const compactsAll = seed % 4 === 0;
  let pages = 0;
  const spy = afterEachPlan(async (planned) => {
    const actions = Array.from({ length: 3 }, () => clientAction(random, watcher, { site, key: random.pick(planned) }));
    if (random.chance(0.15)) actions.push(changeLeader(site, random));
    if (++pages === 6) actions.push(compact(site, compactsAll ? watcher.seenUpTo : mistake - 1));
    // Some finish before the undo's write is sent, and the others are in flight beside it. Any may fail in an election.
    running.push(Promise.allSettled(actions));
    await Promise.allSettled(actions.filter(() => random.chance(0.4)));
  });
  const outcome = await undo(site, random, [[mistake, mistake]]).finally(() => spy.mockRestore());
  await Promise.all(running);
  await until('the last write', () => write(clients[0], [put(watcher.marker, 'end')]));
  await watching;

  if (outcome === 'compacted') return [...watcher.faults, ...(compactsAll ? [] : ['refused without a reason'])];
  const found = new Map<string, string>();
  for await (const { key, value } of clients[0].listPrefix(prefix)) found.set(text(key), text(value));
  const isRestored = (key: string) => found.get(key) === (existing.includes(key) ? 'good' : undefined);
  const missed = keys.filter((key) => !watcher.ofClients.has(key) && !isRestored(key));
  return [...watcher.faults, ...missed.map((key) => `${key} was not restored`)];
}

/** Continues after every interruption and outage, as an operator would. */
async function undo({ kv, cluster }: Site, random: Random, spans: RevisionSpans): Promise<'complete' | 'compacted'> {
  for (let seen: number | null = null; ;)
    try {
      const question = { clusterId, prefix: '', target: { kind: 'revisions', spans } } as const;
      const { plan }: Awaited<ReturnType<typeof kv.previewUndo>> = await kv.previewUndo({ ...question, seen });
      ({ seen } = plan);
      for await (const { next } of runKeyUndo((step) => kv.undo(step), { clusterId, plan, why: null })) {
        if (next === null) return 'complete';
        if (random.chance(0.15)) break;
      }
    } catch (error) {
      const { kind } = failureOf(error);
      if (kind === 'noSuchRevision') return 'compacted';
      if (kind !== 'noAnswer' && kind !== 'changeUnknown') throw error;
      await cluster.leader();
    }
}

/** Calls `meanwhile` with the keys that the undo is about to write. */
function afterEachPlan(meanwhile: (keys: string[]) => Promise<void>) {
  const inspect = Reflect.get(EtcdClient.prototype, 'inspect');
  return vi.spyOn(EtcdClient.prototype, 'inspect').mockImplementation(async function (this: EtcdClient, name, request) {
    const answer = await inspect.call(this, name, request);
    if ('writes' in answer && answer.writes.length > 0) await meanwhile(answer.writes.map(({ key }) => key));
    return answer;
  });
}

async function clientAction(
  random: Random,
  watcher: Watcher,
  { site, key }: { site: Site; key: string },
): Promise<void> {
  const client = random.pick(site.clients);
  const marked = (op: RequestOp) => write(client, [op, put(watcher.marker, '')]);
  const action = random.pick(['put', 'delete', 'putAndDelete', 'putAndDelete', 'lease', 'leaseAndRevoke'] as const);
  const lease = action === 'lease' || action === 'leaseAndRevoke' ? await client.grantLease(600) : 0n;
  if (action !== 'delete') await marked(put(key, 'later', lease));
  if (action === 'delete' || action === 'putAndDelete') await marked(del(key));
  if (action !== 'leaseAndRevoke') return;
  watcher.revoked.add(lease);
  await call(random.pick(site.routes), 'Lease/LeaseRevoke', LeaseRevokeRequest.encode({ ID: lease }).finish());
}

const restarting = new Set<object>();

async function changeLeader({ cluster }: Site, random: Random): Promise<void> {
  const isCrash = random.chance(0.3);
  const leader = await cluster.leader();
  const target = (leader.member.memberSlot % 3) + 1;
  if (!isCrash || restarting.has(leader))
    return void (await leader.admin('transferLeadership', { target, timeoutMs: 2000 }));
  restarting.add(leader);
  await leader.kill();
  leader.start();
  restarting.delete(leader);
}

async function compact({ routes }: Site, revision: number): Promise<void> {
  const request = CompactionRequest.encode({ revision: BigInt(revision), physical: false }).finish();
  await call(routes[0] as Site['routes'][number], 'KV/Compact', request);
}

/** For the methods of etcd that the engine's client lacks. */
async function call(route: Site['routes'][number], method: string, request: Uint8Array): Promise<void> {
  const channel = EtcdClient.openChannel(route, DEFAULT_ETCD_TIMEOUTS);
  await channel.unary(`/etcdserverpb.${method}`, request).finally(() => channel.close());
}

/** Clients write the marker in each transaction. Every other revision is a revocation, or the undo's. */
class Watcher {
  readonly marker: string;
  readonly ofClients: Set<string>;
  readonly revoked = new Set<bigint>();
  readonly faults: string[] = [];
  seenUpTo: number;
  readonly #prefix: string;
  readonly #leases = new Map<string, bigint>();

  constructor(prefix: string, after: number, held: string[]) {
    this.#prefix = prefix;
    this.marker = `${prefix}marker`;
    this.seenUpTo = after;
    this.ofClients = new Set(held);
  }

  /** Resolves when the marker says "end". Moves to the next node if its node is killed. */
  async follow({ clients }: Site): Promise<void> {
    let attempts = 0;
    const watch = async () => {
      const client = clients[attempts++ % clients.length] as EtcdClient;
      for await (const { events } of client.watch(this.#prefix, this.seenUpTo + 1)) {
        const changes = events.flatMap(({ kv }) => kv ?? []);
        for (const [revision, own] of Map.groupBy(changes, (kv) => Number(kv.modRevision))) this.#judge(revision, own);
        if (changes.some(({ value }) => text(value) === 'end')) return true;
      }
      return false;
    };
    await until('the end of the watch', watch, 120_000);
  }

  #judge(revision: number, changes: KeyValue[]): void {
    if (revision !== ++this.seenUpTo) this.faults.push(`the watcher missed revision ${this.seenUpTo}`);
    const isMarked = changes.some(({ key }) => text(key) === this.marker);
    for (const change of changes) {
      const key = text(change.key);
      const isRevocation = change.version === 0n && this.revoked.has(this.#leases.get(key) ?? 0n);
      if (isMarked) this.ofClients.add(key);
      else if (this.ofClients.has(key) && !isRevocation) this.faults.push(`revision ${revision} overwrote ${key}`);
      this.#leases.set(key, change.lease);
    }
  }
}
