import { beforeEach, expect, test } from 'vitest';
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import { Permission_Type as Type } from '../../shared/contract/etcd/auth.ts';
import { AlarmType, PutRequest } from '../../shared/contract/etcd/rpc.ts';
import type { KvOperation } from '../command.ts';
import { authErrors, etcdErrors } from '../errors.ts';
import type { AdminChange } from './admin-change.ts';
import { AdminState } from './admin-state.ts';

const key = Uint8Array.of(0x61);
const put: KvOperation = { kind: 'put', request: PutRequest.create({ key }) };
const deletion: KvOperation = { kind: 'deleteRange', request: { key, rangeEnd: new Uint8Array(0), prevKv: false } };
const range = { key: 'a', rangeEnd: 'b' };
const noLeases = { get: () => undefined };
let admin: AdminState;

beforeEach(() => {
  admin = new AdminState(noLeases);
  for (const change of [
    { verb: 'user add', user: 'root', passwordHash: 'hash' },
    { verb: 'user grant-role', user: 'root', role: 'root' },
    { verb: 'user add', user: 'ann', passwordHash: 'hash' },
    { verb: 'role add', role: 'app' },
    { verb: 'role grant-permission', role: 'app', permission: { type: Type.READWRITE, ...range } },
    { verb: 'user grant-role', user: 'ann', role: 'app' },
    { verb: 'auth enable' },
  ] satisfies AdminChange[])
    expect(admin.change(change)).toBe(true);
});

test('only root, the admin console and a user with permission may write a key, until authentication is disabled', () => {
  const refusals = () => ['root', CONSOLE_USER, 'ann', 'bob', '', undefined].map((user) => admin.refusal(put, user));
  const { permissionDenied, userEmpty } = authErrors;
  expect(refusals()).toEqual([null, null, null, permissionDenied, userEmpty, userEmpty]);
  admin.change({ verb: 'auth disable' });
  expect(new Set(refusals())).toEqual(new Set([null]));
});

test.for([
  { verb: 'role grant-permission', role: 'app', permission: { type: Type.READ, ...range } },
  { verb: 'role revoke-permission', role: 'app', ...range },
  { verb: 'role delete', role: 'app' },
  { verb: 'user revoke-role', user: 'ann', role: 'app' },
  { verb: 'user delete', user: 'ann' },
] satisfies AdminChange[])("$verb removes the user's permission at once", (change) => {
  expect(admin.refusal(put, 'ann')).toBeNull();
  expect(admin.change(change)).toBe(true);
  expect(admin.refusal(put, 'ann')).toBe(authErrors.permissionDenied);
});

test('a new role with the name of a deleted one is not granted to the users of the deleted role', () => {
  admin.change({ verb: 'role delete', role: 'app' });
  admin.change({ verb: 'role add', role: 'app' });
  expect(admin.auth.users.get('ann')?.roles).toEqual([]);
});

test.for([
  [{ verb: 'user delete', user: 'root' }, 'invalidManagement'],
  [{ verb: 'user revoke-role', user: 'root', role: 'root' }, 'invalidManagement'],
  [{ verb: 'role delete', role: 'root' }, 'invalidManagement'],
  [
    { verb: 'role grant-permission', role: 'app', permission: { type: 0, key: 'b', rangeEnd: 'b' } },
    'invalidManagement',
  ],
  [{ verb: 'role revoke-permission', role: 'app', key: 'a', rangeEnd: '' }, 'permissionNotGranted'],
  [{ verb: 'user add', user: 'ann', passwordHash: 'other' }, 'userExists'],
  [{ verb: 'user add', user: CONSOLE_USER, passwordHash: 'other' }, 'userExists'],
  [{ verb: 'user grant-role', user: 'ann', role: 'none' }, 'roleNotFound'],
  [{ verb: 'role add', role: 'app' }, 'roleExists'],
] satisfies [AdminChange, keyof typeof authErrors][])('the bad auth request %j changes nothing', ([change, error]) => {
  const before = admin.content();
  expect(admin.change(change)).toBe(authErrors[error]);
  expect(admin.content()).toEqual(before);
});

test('authentication is not enabled without a root user who has the root role', () => {
  admin = new AdminState(noLeases);
  expect(admin.change({ verb: 'auth enable' })).toBe(authErrors.noRootUser);
  admin.change({ verb: 'user add', user: 'root', passwordHash: 'hash' });
  expect(admin.change({ verb: 'auth enable' })).toBe(authErrors.noRootRole);
});

test('setting a password has no effect on a user that was created without one', () => {
  admin.change({ verb: 'user add', user: 'bob', passwordHash: null });
  admin.change({ verb: 'user passwd', user: 'bob', passwordHash: 'hash' });
  expect(admin.auth.users.get('bob')?.passwordHash).toBeNull();
});

test("with authentication enabled, a node's own compaction needs no user, but a user needs the root role to compact", () => {
  const compact: KvOperation = { kind: 'compact', request: { revision: 1n, physical: false } };
  const refusals = [undefined, 'root', 'ann'].map((user) => admin.refusal(compact, user));
  expect(refusals).toEqual([null, null, authErrors.permissionDenied]);
});

test.for([
  [AlarmType.NOSPACE, [etcdErrors.noSpace, null]],
  [AlarmType.CORRUPT, [etcdErrors.corrupt, etcdErrors.corrupt]],
] as const)('etcd alarm %i refuses the operations it covers until it is disarmed', ([type, expected]) => {
  const alarm = { memberId: '1', type };
  const refusals = () => [put, deletion].map((operation) => admin.refusal(operation, 'root'));
  admin.change({ verb: 'alarm activate', alarm });
  expect(refusals()).toEqual(expected);
  admin.change({ verb: 'alarm disarm', alarm });
  expect(refusals()).toEqual([null, null]);
});
