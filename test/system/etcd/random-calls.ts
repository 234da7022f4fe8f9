/**
 * Random calls of a few users with a few roles, as JSON. Only root calls about leases, locks, alarms and members: other
 * callers are refused differently than by etcd (docs/clients/clients.md), which auth.test.ts covers.
 */
import { base64, type Json } from '../../fixtures/etcd/any-call.ts';
import type { Random } from '../../fixtures/etcd/random-requests.ts';

export interface RandomCall {
  readonly path: string;
  readonly request: Json;
  /** Whose token goes with it. */
  readonly by: string;
}

export const USERS = ['root', 'alice', 'böb'];
const ROLES = ['root', 'r1', 'r2', 'R3'];
const KEYS = ['a', 'aa', 'b', 'ba', 'c', 'd', '\xff'];
/** No two begin with the same key: etcd would keep both the old and the new type of a permission that is granted again. */
const PERMITTED = [
  ['a', 'b'],
  ['aa', ''],
  ['b', 'c'],
  ['ba', 'd'],
  ['c', ''],
  ['d', '\0'],
] as const;

export function randomCall(random: Random): RandomCall {
  const [calls, rootShare] = random.pick([
    [userCalls, 0.85],
    [keyCalls, 0.1],
    [keyCalls, 0.1],
    [rootCalls, 1],
  ] as const);
  const [path, request] = random.pick(calls(random));
  return {
    path,
    request,
    by: random.chance(rootShare) ? 'root' : random.pick(['alice', 'böb', 'alice', 'böb', 'nobody']),
  };
}

type Choices = [string, Json][];

function userCalls(random: Random): Choices {
  const name = random.chance(0.05) ? 'stranger' : random.pick(USERS);
  const role = random.chance(0.03) ? '' : random.pick(ROLES);
  const [key, range_end] = random.pick(PERMITTED).map(base64);
  const removals: Choices = [
    ['auth/disable', {}],
    ['auth/user/delete', { name }],
    ['auth/user/changepw', { name, password: name }],
    ['auth/role/delete', { role }],
    ['auth/role/revoke', { role, key, range_end }],
  ];
  if (random.chance(0.08)) return removals;
  return [
    ['auth/enable', {}],
    ['auth/authenticate', { name, password: 'wrong' }],
    ['auth/user/add', { name: name === 'stranger' ? '' : name, password: name }],
    ['auth/user/grant', { user: name, role: name === 'root' || role !== 'root' ? role : 'r1' }],
    ['auth/user/revoke', { name, role }],
    ['auth/user/get', { name }],
    ['auth/user/list', {}],
    ['auth/role/add', { name: role }],
    [
      'auth/role/grant',
      { name: role, perm: { permType: random.pick(['READ', 'WRITE', 'READWRITE']), key, range_end } },
    ],
    ['auth/role/get', { role }],
    ['auth/role/list', {}],
  ];
}

function keyCalls(random: Random): Choices {
  const range = (ends = ['', '', '\0']) => {
    const key = random.pick(KEYS);
    return { key: base64(key), range_end: base64(random.pick([...ends, ...KEYS.filter((end) => end > key)])) };
  };
  const put = { key: range().key, value: base64(`v${random.below(5)}`) };
  const op = () => random.pick([{ request_put: put }, { request_range: range() }, { request_delete_range: range() }]);
  return [
    ['kv/put', { ...put, prev_kv: random.chance(0.3), lease: String(random.below(3)) }],
    ['kv/range', range()],
    ['kv/deleterange', { ...range(), prev_kv: random.chance(0.3) }],
    ['kv/txn', { compare: [{ ...range(), version: '0' }], success: [op()], failure: [op()] }],
    ['watch', { create_request: range(['']) }],
  ];
}

function rootCalls(random: Random): Choices {
  const ID = String(1 + random.below(2));
  const name = base64('lock');
  return [
    ['lease/grant', { ID, TTL: '100000' }],
    ['lease/revoke', { ID }],
    ['lock/unlock', { key: base64(random.pick(KEYS)) }],
    ['election/leader', { name }],
    ['maintenance/alarm', { action: 'GET' }],
    ['cluster/member/remove', { ID }],
    ['cluster/member/add', { peerURLs: ['no url'] }],
  ];
}

/** For a cluster without users, because etcd stops checking permissions while an alarm is active. */
export function randomAlarmCall(random: Random): RandomCall {
  const alarm = { action: random.pick(['ACTIVATE', 'DEACTIVATE']), memberID: '7', alarm: 'NOSPACE' };
  const [path, request] = random.pick<Choices[number]>([
    ['maintenance/alarm', alarm],
    ...keyCalls(random),
    ...rootCalls(random),
  ]);
  return { path, request, by: 'nobody' };
}

/**
 * Locks and elections. Each lease has names of its own, so no call waits; locks.test.ts covers waiting. `leader` is what the
 * last campaign was answered, which may be out of date by now.
 */
export function randomLockCall(random: Random, leader: Json | undefined): RandomCall {
  const lease = String(1 + random.below(2));
  const name = random.pick([`jobs${lease}`, `\xff${lease}`]);
  const value = base64(random.pick(['', 'v1', 'v2']));
  const [path, request] = random.pick<Choices[number]>([
    ['lease/grant', { ID: lease, TTL: '100000' }],
    ['lease/grant', { ID: lease, TTL: '100000' }],
    ['lease/revoke', { ID: lease }],
    ['lock/lock', { name: base64(name), lease }],
    ['lock/unlock', { key: base64(`${name}/${lease}`) }],
    ['election/campaign', { name: base64(name), lease, value }],
    ['election/proclaim', { leader: random.chance(0.9) ? leader : undefined, value }],
    ['election/resign', { leader: random.chance(0.9) ? leader : undefined }],
    ['election/leader', { name: base64(name) }],
    ['kv/range', { key: base64('\0'), range_end: base64('\0') }],
  ]);
  return { path, request, by: 'nobody' };
}
