/** Tests a change whose first answer was lost. Two nodes share one store, and the first one gives no clear answer. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import type { KvOperation } from '../../../../cluster-node/kv/command.ts';
import { SingleMachinePort } from '../../../../test/fixtures/etcd/single-machine-port.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  operatorLeafRequest,
} from '../../state/certificates/certificates.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { foundingMemberFields, endpointOf, type StoredMember } from '../../state/store/records.ts';
import { askNodes, type NodesToAsk } from './ask-nodes.ts';
import { compareAndSwap } from './guarded-change.ts';

/** Accepts every proposal but loses the answer. `meanwhile` decides what happens to the proposal. */
class LosingPort extends SingleMachinePort {
  meanwhile: (operation: KvOperation) => Promise<unknown> = () => Promise.resolve();

  override async propose(operation: KvOperation): Promise<never> {
    await this.meanwhile(operation);
    throw new NodeUnavailableError('timeout', true);
  }
}

const store = new SingleMachinePort();
const losing = new LosingPort();
const servers: ReturnType<typeof createClientServer>[] = [];
let nodes: NodesToAsk;

beforeAll(async () => {
  const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
  const leaf = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', '127.0.0.1'), Date.now());
  const operator = await issueCertificate(authority, operatorLeafRequest(), Date.now());
  const tls = { ca: authority.certificate, cert: operator.certificate, key: operator.key };
  const members: StoredMember[] = [];
  for (const [at, port] of [losing, store].entries()) {
    const server = createClientServer(port, { ca: authority.certificate, cert: leaf.certificate, key: leaf.key });
    servers.push(server);
    const address = {
      address: '127.0.0.1',
      peerPort: 1,
      clientPort: await server.listen({ host: '127.0.0.1', port: 0 }),
    };
    const name = { memberSlot: at + 1, nodeId: `n-aaaaaaa${at}`, name: `node-${at + 1}` };
    members.push({
      ...name,
      ...address,
      ...foundingMemberFields,
      clusterId: 'c-aaaaaaaa',
      hostId: 'h-aaaaaaaa',
      dataFolder: null,
    });
  }
  nodes = { cluster: 'orders', routes: members.map((member) => ({ member, endpoint: endpointOf(member), tls })) };
});
afterAll(async () => {
  for (const server of servers) await server.close(10);
});

const bytes = (text: string) => Buffer.from(text);
const apply = (operation: KvOperation) => store.propose(operation);

/** A new key with the value "before", and its revision. */
async function seenKey(name: string): Promise<{ key: Buffer; seenRevision: number }> {
  const key = bytes(name);
  const sound = { ...nodes, routes: nodes.routes.slice(1) };
  return { key, seenRevision: await compareAndSwap(sound, { key, seenRevision: 0, value: bytes('before') }) };
}

it('a compare-and-swap that times out unapplied at one node is applied through the next', async () => {
  const seen = await seenKey('lost');
  losing.meanwhile = () => Promise.resolve();
  expect(await compareAndSwap(nodes, { ...seen, value: bytes('after') })).toBe(seen.seenRevision + 1);
});

it('a compare-and-swap that was applied despite a timeout is recognized as applied, and is not applied twice', async () => {
  losing.meanwhile = apply;
  const written = await seenKey('written');
  expect(await compareAndSwap(nodes, { ...written, value: bytes('after') })).toBe(written.seenRevision + 1);
  const deleted = await seenKey('deleted');
  expect(await compareAndSwap(nodes, { ...deleted, value: null })).toBe(deleted.seenRevision + 1);
  expect(store.machine.revision).toBe(deleted.seenRevision + 1);
});

it('a timed-out compare-and-swap reports an unknown outcome if another client has written since, or no node answers', async () => {
  const seen = await seenKey('overwritten');
  const put = {
    key: seen.key,
    value: bytes('theirs'),
    lease: 0n,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  };
  losing.meanwhile = async (operation) => {
    await apply(operation);
    await apply({ kind: 'put', request: put });
  };
  const change = compareAndSwap(nodes, { ...seen, value: bytes('after') });
  await expect(change).rejects.toMatchObject({ failure: { kind: 'changeUnknown' } });
  const unanswered = { ...nodes, routes: nodes.routes.slice(0, 1) };
  const other = compareAndSwap(unanswered, { ...seen, value: bytes('after') });
  await expect(other).rejects.toMatchObject({ failure: { kind: 'changeUnknown' } });
});

it('a compare-and-swap tries the next node if one has no space', async () => {
  const seen = await seenKey('full');
  losing.meanwhile = () => Promise.reject(new NodeUnavailableError('noSpace', false));
  expect(await compareAndSwap(nodes, { ...seen, value: bytes('after') })).toBe(seen.seenRevision + 1);
});

it('a compare-and-swap reports an unknown outcome, not a refusal, if one node timed out before another refused it', async () => {
  const seen = await seenKey('refused');
  store.failure = new NodeUnavailableError('noSpace', false);
  const change = () => compareAndSwap(nodes, { ...seen, value: bytes('after') });
  try {
    losing.meanwhile = () => Promise.resolve();
    await expect(change()).rejects.toMatchObject({ failure: { kind: 'changeUnknown' } });
    losing.meanwhile = () => Promise.reject(new NodeUnavailableError('noSpace', false));
    await expect(change()).rejects.toMatchObject({
      failure: { kind: 'refused', remedies: [{ kind: 'showStatus' }] },
    });
  } finally {
    store.failure = null;
  }
});

it('the error for a write with an unknown outcome names the cluster problem that the health status shows', async () => {
  losing.meanwhile = () => Promise.resolve();
  const overload = { text: '3 hosts are short of CPU.', nextStep: '', hostIds: [] };
  const health = () => ({ level: 'ok' as const, headline: 'Ready for writes.', overload });
  const busy = { ...nodes, mayChange: true, isUnguarded: true, health };
  const failure = await askNodes(busy, (client) => client.put('busy', 'a')).catch(failureOf);
  expect(failure).toMatchObject({
    kind: 'changeUnknown',
    nextStep: expect.stringMatching(/^3 hosts are short of CPU/),
  });
});
