import { beforeEach, expect, it } from 'vitest';
import { etcdErrors } from '../../../kv/errors.ts';
import type { MassDeletion } from '../../../shared/contract/calls/recording.ts';
import { clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { ClientMeter } from './client-meter.ts';
import { MeteredCall } from './counted-call.ts';
import { GrpcMethodMeter } from './method-meter.ts';

let nowMs: number;
let meter: ClientMeter;
beforeEach(() => {
  nowMs = 0;
  meter = new ClientMeter(() => nowMs);
});

const clientOf = (certificate: string) => ({ address: '10.0.0.9', certificate, user: null });
const portal = { key: clientKey(clientOf('portal')), client: clientOf('portal') };
const stampOf = (name: string) => ({ atUnixMs: 0, author: { kind: 'client', ...clientOf(name) } }) as const;

function callOf(name: string): MeteredCall {
  const method = new GrpcMethodMeter(`/etcdserverpb.KV/${name}`, { type: 'unary', isTimed: true });
  return Object.assign(new MeteredCall(meter, method, portal), { prefix: 'config/routes/' });
}

type Step = 'finds' | 'misses' | 'writes';

/** One call every 3 s. Returns the errors that are reported after the last. */
function run(calls: number, stepAt: (index: number) => Step) {
  for (let index = 0; index < calls; index++) {
    nowMs += 3000;
    const call = callOf(stepAt(index) === 'writes' ? 'Put' : 'Range');
    if (stepAt(index) === 'misses') call.note('emptyReads');
    call.succeeded();
  }
  return meter.missingKeys.read(nowMs).map(({ client, lastError }) => [client, lastError]);
}

/** The node learns of a deletion a few seconds late. */
function deleteKeys(changes: Partial<MassDeletion> = {}): void {
  const beganAtMs = nowMs;
  run(1, () => 'misses');
  const deletion = { keys: 240, isAtLeast: false, prefix: 'config/', fromRevision: 7, toRevision: 7 };
  meter.missingKeys.deleted({ ...deletion, stamp: stampOf('deploy'), ...changes }, beganAtMs, nowMs);
}

it("a client that keeps missing keys after another's large deletion is reported until it finds them again", () => {
  run(30, () => 'finds');
  deleteKeys();
  expect(run(2, () => 'misses')).toEqual([]);
  expect(run(2, () => 'misses')).toEqual([['portal at 10.0.0.9', 'deploy at 10.0.0.9 deleted 240 keys in revision 7']]);
  expect(run(1, () => 'finds')).toEqual([]);
  expect(run(10, () => 'misses')).toEqual([]);
});

it('a client that misses keys after a deletion that was too large to count is reported without a revision', () => {
  run(30, () => 'finds');
  deleteKeys({ keys: 50_000, isAtLeast: true, prefix: '', toRevision: 20 });
  expect(run(4, () => 'misses')).toEqual([['portal at 10.0.0.9', 'deploy at 10.0.0.9 deleted at least 50000 keys']]);
});

it.each<[string, (index: number) => Step, Partial<MassDeletion>]>([
  ['polls for an absent key', () => 'misses', {}],
  ['polls a queue that is empty now and then', (index) => (index % 10 === 0 ? 'misses' : 'finds'), {}],
  ['also writes there, as for a lock', (index) => (index % 10 === 0 ? 'writes' : 'finds'), {}],
  ['has deleted the keys itself', () => 'finds', { stamp: stampOf('portal') }],
  ['watches a queue being worked off', () => 'finds', { toRevision: 246 }],
  ['reads other keys', () => 'finds', { prefix: 'jobs/' }],
  ['reads keys that expired', () => 'finds', { stamp: { atUnixMs: 0, author: { kind: 'expiry', lease: null } } }],
])('empty reads after a large deletion are not reported for a client that %s', (_, before, changes) => {
  run(30, before);
  deleteKeys(changes);
  expect(run(20, () => 'misses')).toEqual([]);
});

it('the meter names a client whose put found no space, but only for a few seconds', () => {
  callOf('Put').failed(etcdErrors.noSpace);
  expect(meter.unservedClients()).toEqual([portal.client]);
  nowMs += 11_000;
  expect(meter.unservedClients()).toEqual([]);
});
