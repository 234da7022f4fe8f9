import { expect, it } from 'vitest';
import type { StoredAccess } from '../../../../../cluster-node/shared/formats/snapshot-keys.ts';
import { recentClient } from '../../../monitoring/clients/recent-clients-under-test.ts';
import { restoredAccessLockouts } from './access-lockouts.ts';

const app = { name: 'app', passwordHash: 'new', roles: ['app'] };
const role = (type: number) => ({ name: 'app', permissions: [{ type, key: 'app/', rangeEnd: 'app0' }] });
const on: StoredAccess = { isEnabled: true, users: [app], roles: [role(1)] };
const off = { ...on, isEnabled: false };
const oldPassword = { ...on, users: [{ ...app, passwordHash: 'old' }] };

it.for<[string, number, StoredAccess | null, StoredAccess, object]>([
  ['has the same users', 0, on, on, { user: 'app' }],
  ['lacks the user', 1, on, { ...on, users: [] }, { user: 'app' }],
  ['lacks the user, while no node answers', 1, null, { ...on, users: [] }, { user: 'app' }],
  ['has an old password', 1, on, oldPassword, { user: 'app' }],
  ['has an old password of a client with a certificate', 0, on, oldPassword, { user: 'app', certificate: 'app' }],
  ['has another permission', 1, on, { ...on, roles: [role(0)] }, { user: 'app' }],
  ['has a wider permission', 0, on, { ...on, roles: [role(2)] }, { user: 'app' }],
  ['turns authentication on for a stranger', 1, off, on, { certificate: 'operator' }],
  ['turns authentication on for a user', 0, off, on, { certificate: 'app' }],
  ['refuses a client that is refused already', 0, on, on, { certificate: 'operator' }],
])('restoring a backup that %s gives %i client lockout warnings', ([, count, now, after, who]) => {
  const recent = { clients: [recentClient(who)], isComplete: true, isServing: true };
  expect(restoredAccessLockouts({ now, after }, recent)).toHaveLength(count);
});

it.for<[string, string, number]>([
  ['KV/Put', 'app/', 0],
  ['KV/Put', 'app/x/', 0],
  ['KV/Put', '', 1],
  ['KV/Put', 'other/', 1],
  ['KV/Range', 'app/', 1],
])(
  'a restore that turns authentication on, with a client that calls %s under “%s”, gives %i warnings of locked-out clients',
  ([method, prefix, count]) => {
    const clients = [recentClient({ certificate: 'app' }, { uses: [{ method, prefix }] })];
    expect(
      restoredAccessLockouts({ now: off, after: on }, { clients, isComplete: true, isServing: true }),
    ).toHaveLength(count);
  },
);

it.for<[string, number, StoredAccess | null, StoredAccess, boolean]>([
  ['changes a password', 1, on, oldPassword, true],
  ['turns authentication on', 1, off, on, true],
  ['keeps all access', 0, on, on, true],
  ['changes a password of a cluster without a quorum', 0, on, oldPassword, false],
  ['follows the loss of all nodes', 0, null, on, false],
])('with unknown clients, a restore that %s gives %i lockout warnings', ([, count, now, after, isServing]) => {
  expect(restoredAccessLockouts({ now, after }, { clients: [], isComplete: false, isServing })).toHaveLength(count);
});
