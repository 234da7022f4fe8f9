/** Users, roles and authentication, against a real store behind its real API. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { SingleMachinePort } from '../../../../test/fixtures/etcd/single-machine-port.ts';
import { partsFor } from '../../../../test/fixtures/fake-engine/keys.ts';
import { type AccessChange, needsPassword, type Permission } from '../../../contract/keys/users.ts';
import type { AuditEntry } from '../../../contract/state/audit.ts';
import type { AcceptedRisks } from '../../changes/runner/risks.ts';
import { noAuthorityKeyError } from '../../state/certificates/cluster-keys.ts';
import { type AccessChangeDeps, accessChangeCalls, getAccessState } from './access.ts';
import { recentClient, recentClients } from '../../monitoring/clients/recent-clients-under-test.ts';
import type { RecentClient, RecentClients } from '../../monitoring/clients/recent-clients.ts';
import { failureOf } from '../../state/failures/failure.ts';

const clusterId = 'c-aaaaaaaa';
const enable: AccessChange = { kind: 'authEnable', hasPassword: false };
const below = (key: string, right: Permission['right']): Permission => ({ right, scope: { kind: 'prefix', key } });

const put = { method: 'KV/Put', prefix: 'app/' };
const usualClients = recentClients(
  ['root', 'writer', 'reader', 'idle', 'operator'].map((certificate) =>
    recentClient({ certificate }, { uses: ['writer', 'reader'].includes(certificate) ? [put] : [] }),
  ),
  { doubts: ['The list of clients may be incomplete: node-2 is not running.'] },
);

let recent: RecentClients;
let node: SingleMachinePort;
let access: AccessChangeDeps;
let hasCaKey: boolean;
let audit: Partial<AuditEntry>[];
let close: () => Promise<void>;

beforeEach(async () => {
  [node, audit, hasCaKey] = [new SingleMachinePort(), [], true];
  const served = await partsFor(node, (entry) => audit.push(entry));
  ({ close } = served);
  recent = usualClients;
  const refuseWithoutKey = (name: string) => (hasCaKey ? Promise.resolve() : Promise.reject(noAuthorityKeyError(name)));
  const ofFleet = {
    store: { cluster: () => ({ clusterId }), getDocument: () => null, putDocument: () => {} },
    operations: { running: () => [] },
    keysOf: () => ({ refuseWithoutKey }),
  } as unknown as Pick<AccessChangeDeps, 'store' | 'operations' | 'keysOf'>;
  access = { ...served.deps, ...ofFleet, recentClientsOf: () => Promise.resolve(recent) };
});
afterEach(async () => {
  vi.restoreAllMocks();
  await close();
});

const make = (change: AccessChange, password?: string, risks: AcceptedRisks = [{ kind: 'lockout' }]) =>
  accessChangeCalls.begin(access, { order: { clusterId, change, password }, risks });
const preview = (change: AccessChange) => accessChangeCalls.preview(access, { clusterId, change });
const passwordFor = (change: AccessChange) => (needsPassword(change) ? 'a-secret' : undefined);
const state = () => getAccessState(access, { clusterId, asKnownBy: null });

async function addUser(user: string, permissions: Permission[]): Promise<void> {
  await make({ kind: 'roleAdd', role: user, permissions });
  await make({ kind: 'userAdd', user, hasPassword: false, roles: [user] });
}

/** The port has no TLS, so the node cannot recognize the console's certificate. */
async function enableAsRoot(): Promise<void> {
  await make(enable);
  vi.spyOn(node.machine.admin, 'denial').mockReturnValue(null);
}

it('each kind of permission is read back as it was granted', async () => {
  const permissions: Permission[] = [
    below('', 'read'),
    below('a/', 'write'),
    { right: 'readwrite', scope: { kind: 'key', key: 'b\\n' } },
    { right: 'read', scope: { kind: 'range', key: 'c', end: 'f' } },
    { right: 'read', scope: { kind: 'range', key: 'g', end: null } },
  ];
  await addUser('app', permissions);
  expect(await state()).toMatchObject({
    users: [{ name: 'app', hasPassword: false, roles: ['app'] }],
    roles: [{ permissions }],
  });
  for (const { scope } of permissions) await make({ kind: 'roleRevoke', role: 'app', scope });
  expect((await state()).roles).toEqual([{ name: 'app', permissions: [] }]);
});

it('the preview of enabling authentication lists the clients that would be refused, warns that the list may be incomplete, and changes nothing', async () => {
  await addUser('writer', [below('app/', 'readwrite')]);
  await addUser('reader', [below('app/', 'read'), below('other/', 'write')]);
  await addUser('idle', []);
  const { callers, runs, warnings } = await preview(enable);
  expect(callers.map(({ client: { certificate }, verdict }) => `${certificate} ${verdict}`)).toEqual([
    'idle refused',
    'operator refused',
    'reader partlyRefused',
    'writer limited',
    'root admitted',
  ]);
  expect(runs).toHaveLength(3);
  expect(warnings).toEqual([
    'The list of clients may be incomplete: node-2 is not running.',
    '3 clients that are connected or called in the last hour would be refused.',
  ]);
  expect(await state()).toMatchObject({ isEnabled: false, users: { length: 3 } });
});

it('the preview of enabling authentication marks a client as partly refused if its permission covers only part of a key prefix that it uses', async () => {
  await addUser('writer', [below('app/x/', 'readwrite')]);
  recent = recentClients([recentClient({ certificate: 'writer' }, { uses: [put] })]);
  expect(await preview(enable)).toMatchObject({
    callers: [{ verdict: 'partlyRefused', reason: expect.stringContaining('write some keys under app/') as string }],
    risks: [{ kind: 'lockout' }],
  });
});

it("the preview of enabling authentication names a client's lost permission only once if one key prefix that it uses contains the other", async () => {
  await addUser('writer', [below('', 'read')]);
  recent = recentClients([recentClient({ certificate: 'writer' }, { uses: [put, { ...put, prefix: '' }] })]);
  expect((await preview(enable)).callers).toMatchObject([
    { reason: 'As writer, it loses the permission to write keys, which it may need.' },
  ]);
});

it('enabling authentication changes nothing if it would lock out recent clients, until the operator accepts that risk', async () => {
  const { risks } = await preview(enable);
  expect(risks).toMatchObject([{ kind: 'lockout' }]);
  await expect(make(enable, undefined, [{ kind: 'outage' }])).rejects.toMatchObject({ failure: { kind: 'notAgreed' } });
  expect([await state(), audit]).toMatchObject([{ isEnabled: false, users: [] }, []]);
  await make(enable, undefined, risks ?? []);
  expect(node.machine.admin.auth.content().isEnabled).toBe(true);
});

const as = (user: string, changed: Partial<RecentClient> = {}) => recentClient({ user }, { uses: [put], ...changed });
const byCertificate = (changed: Partial<RecentClient> = {}) =>
  recentClient({ user: 'app', certificate: 'app' }, { uses: [put], ...changed });
const using = (method: string, prefix: string | null) => as('app', { uses: [{ method, prefix }] });
const revoke = (key: string): AccessChange => ({ kind: 'roleRevoke', role: 'app', scope: { kind: 'prefix', key } });
const deleteApp: AccessChange = { kind: 'userDelete', user: 'app' };
const newPassword: AccessChange = { kind: 'userPassword', user: 'app' };
const demote: AccessChange = { kind: 'userRoles', user: 'admin', grant: ['app'], revoke: ['root'] };

it.each<[string, number, AccessChange, RecentClient[]]>([
  ['deleting a user in use', 1, deleteApp, [as('app')]],
  [
    'deleting a user beside two refused clients',
    1,
    deleteApp,
    [as('app'), as('gone'), recentClient({ certificate: 'x' })],
  ],
  [
    'deleting a user whose client called before authentication too',
    1,
    deleteApp,
    [byCertificate(), recentClient({ certificate: 'app' })],
  ],
  ['deleting an unused user', 0, deleteApp, [as('admin')]],
  ['a new password', 1, newPassword, [as('app'), as('admin')]],
  ['a new password of a user who has a certificate', 0, newPassword, [byCertificate()]],
  [
    'a new password of a user who has a certificate and logs in',
    1,
    newPassword,
    [byCertificate({ hasLoggedIn: true })],
  ],
  ['revoking the only role', 1, { kind: 'userRoles', user: 'app', grant: [], revoke: ['app'] }, [as('app')]],
  ['deleting the only role', 1, { kind: 'roleDelete', role: 'app' }, [as('app')]],
  ['revoking a permission in use', 1, revoke('app/'), [as('app')]],
  ['revoking the permission of a watch', 1, revoke('feed/'), [using('Watch/Watch', 'feed/')]],
  ['revoking an unused permission', 0, revoke('feed/'), [as('app')]],
  ['revoking a permission that a wider one covers', 0, revoke('app/x/'), [using('KV/Range', 'app/x/')]],
  [
    'granting only reads to a writer',
    1,
    { kind: 'roleGrant', role: 'app', permission: below('app/', 'read') },
    [as('app')],
  ],
  [
    'granting only reads to a reader',
    0,
    { kind: 'roleGrant', role: 'app', permission: below('app/', 'read') },
    [using('KV/Range', 'app/')],
  ],
  ['replacing root by a role that suffices', 0, demote, [as('admin')]],
  ['replacing root by a role with some of the used keys', 1, demote, [as('admin', { uses: [{ ...put, prefix: '' }] })]],
  [
    'replacing root by a role that only reads the keys of a transaction',
    1,
    demote,
    [as('admin', { uses: [{ method: 'KV/Txn', prefix: 'feed/' }] })],
  ],
  [
    'taking root from a client that compacts',
    1,
    demote,
    [as('admin', { uses: [{ method: 'KV/Compact', prefix: null }] })],
  ],
])('%s locks out %i clients, and needs confirmation only if any', async (_, count, change, clients) => {
  const permissions = [below('app/', 'readwrite'), below('app/x/', 'read'), below('feed/', 'read')];
  await make({ kind: 'roleAdd', role: 'app', permissions });
  await make({ kind: 'userAdd', user: 'app', hasPassword: true, roles: ['app'] }, 'a-secret');
  await make({ kind: 'userAdd', user: 'admin', hasPassword: false, roles: ['root'] });
  await enableAsRoot();
  recent = recentClients(clients);
  const { risks = [] } = await preview(change);
  const outcome = await make(change, passwordFor(change), []).then(
    () => 'done',
    (error: unknown) => failureOf(error).kind,
  );
  expect([risks.map(({ kind, text }) => `${kind} ${text.split(' ')[0]}`), outcome]).toEqual(
    count === 0 ? [[], 'done'] : [[`lockout ${count}`], 'notAgreed'],
  );
});

it('while the list of clients is incomplete, only a change to users or roles that takes access away gets a lockout warning', async () => {
  await addUser('app', [below('app/', 'read')]);
  await enableAsRoot();
  recent = recentClients([], { isComplete: false });
  expect((await preview(deleteApp)).risks).toMatchObject([{ kind: 'lockout' }]);
  expect(
    (await preview({ kind: 'roleGrant', role: 'app', permission: below('app/', 'readwrite') })).risks,
  ).toBeUndefined();
});

it('enabling authentication gets no lockout warning if all recent clients keep their access', async () => {
  for (const user of ['writer', 'reader', 'idle', 'operator']) await addUser(user, [below('app/', 'readwrite')]);
  expect((await preview(enable)).risks).toBeUndefined();
  await expect(make(enable, undefined, [])).resolves.toBeDefined();
});

it.each<AccessChange>([
  { kind: 'userAdd', user: 'new', hasPassword: false, roles: ['root'] },
  { kind: 'userPassword', user: 'app' },
  { kind: 'userRoles', user: 'app', grant: ['root'], revoke: [] },
  { kind: 'roleAdd', role: 'new', permissions: [] },
  { kind: 'roleGrant', role: 'app', permission: below('', 'readwrite') },
  { kind: 'authEnable', hasPassword: true },
  { kind: 'authDisable' },
])('an admin console without the CA key may not run $kind, which grants access', async (change) => {
  await addUser('app', [below('app/', 'read')]);
  const before = await state();
  hasCaKey = false;
  const refused = { failure: { kind: 'noAuthorityKey' } };
  expect(await preview(change)).toMatchObject(refused);
  await expect(make(change, passwordFor(change))).rejects.toMatchObject(refused);
  expect(await state()).toEqual(before);
});

it.each<AccessChange>([
  { kind: 'userDelete', user: 'app' },
  { kind: 'userRoles', user: 'app', grant: [], revoke: ['app'] },
  { kind: 'roleDelete', role: 'app' },
  { kind: 'roleRevoke', role: 'app', scope: { kind: 'prefix', key: 'app/' } },
  enable,
])('an admin console without the CA key may run $kind, which only takes access away', async (change) => {
  await addUser('app', [below('app/', 'read')]);
  const before = structuredClone(node.machine.admin.auth.content());
  hasCaKey = false;
  await make(change);
  expect(node.machine.admin.auth.content()).not.toEqual(before);
});

it('a change to a user is refused if it needs a password and has none, or has one that it does not need', async () => {
  const adding = (hasPassword: boolean) =>
    ({ kind: 'userAdd', user: 'ann', hasPassword, roles: [] }) satisfies AccessChange;
  await expect(make(adding(true))).rejects.toThrow('A password is required');
  await expect(make(adding(false), 'a-secret')).rejects.toThrow('A password is required');
});

it('enabling authentication adds the user root', async () => {
  await make(enable);
  expect(node.machine.admin.auth.content()).toMatchObject({
    isEnabled: true,
    users: [{ name: 'root', roles: ['root'] }],
  });
});

it('with authentication on, listing users and roles fails for a client without a user', async () => {
  await make(enable);
  // Without TLS, the test's client is no console.
  await expect(state()).rejects.toThrow(/user name is empty/);
});

it('a password is set, and neither it nor its hash appears in responses or the audit log', async () => {
  const answers = [await make({ kind: 'userAdd', user: 'ann', hasPassword: true, roles: [] }, 'first-secret')];
  answers.push(await make({ kind: 'userPassword', user: 'ann' }, 'second-secret'));
  const hash = node.machine.admin.auth.users.get('ann')?.passwordHash ?? '';
  expect(await node.passwords.matches('second-secret', hash)).toBe(true);
  expect(audit.map(({ kind }) => kind)).toEqual(['userAdd', 'userPassword']);
  expect(JSON.stringify([answers, audit, await state()])).not.toMatch(/secret|\$2[aby]\$/);
});

it.each<[AccessChange, RegExp]>([
  [{ kind: 'userPassword', user: 'app' }, /can never have a password/],
  [{ kind: 'userAdd', user: 'app', hasPassword: false, roles: [] }, /already exists/],
  [{ kind: 'userAdd', user: 'new', hasPassword: false, roles: ['none'] }, /no role none/],
  [{ kind: 'userRoles', user: 'app', grant: [], revoke: ['root'] }, /does not have the role/],
  [{ kind: 'roleRevoke', role: 'app', scope: { kind: 'key', key: 'app/' } }, /no permission for exactly/],
  [
    { kind: 'roleGrant', role: 'app', permission: { right: 'read', scope: { kind: 'range', key: 'b', end: 'b' } } },
    /must end after/,
  ],
])('the invalid change %j to users or roles is refused before any step runs', async (change, reason) => {
  await addUser('app', [below('app/', 'read')]);
  const before = await state();
  await expect(make(change, passwordFor(change))).rejects.toThrow(reason);
  expect(await state()).toEqual(before);
});

it('a change to users or roles checks whether a timed-out step was applied, and otherwise fails with a list of the steps that were done', async () => {
  const propose = node.propose.bind(node);
  const timeout = new NodeUnavailableError('timeout', true);
  vi.spyOn(node, 'propose')
    .mockImplementationOnce((...args) => propose(...args).then(() => Promise.reject(timeout)))
    .mockRejectedValueOnce(timeout);
  await expect(make(enable)).rejects.toMatchObject({
    failure: { kind: 'changeUnknown' },
    message: expect.stringMatching(
      /^Done: Add the user root.* Not confirmed: Grant the user root the role root\. Turn/,
    ) as string,
  });
  expect((await make(enable)).outcome).toBe('Done: Grant the user root the role root. Turn authentication on.');
});

it('if a user is added but granting its role times out, the error names the cluster problem that the health status shows', async () => {
  const overload = { text: '3 hosts are short of CPU.', nextStep: '', hostIds: [] };
  const health = () => ({ level: 'ok' as const, headline: 'Ready for writes.', overload });
  const { nodesFor } = access;
  access = { ...access, nodesFor: async (asked) => ({ ...(await nodesFor(asked)), health }) };
  const propose = node.propose.bind(node);
  vi.spyOn(node, 'propose')
    .mockImplementationOnce(propose)
    .mockRejectedValueOnce(new NodeUnavailableError('timeout', true));
  await expect(make({ kind: 'userAdd', user: 'ann', hasPassword: false, roles: ['root'] })).rejects.toMatchObject({
    message: expect.stringMatching(/^Done: Add the user ann/) as string,
    failure: { nextStep: expect.stringMatching(/^3 hosts are short of CPU/) as string },
  });
});

it.each<[AccessChange, RegExp]>([
  [
    { kind: 'userAdd', user: 'ann ', hasPassword: true, roles: ['root'] },
    /^The name begins or ends with a space[^\n]*$/,
  ],
  [{ kind: 'userAdd', user: 'jürgen', hasPassword: false, roles: ['root'] }, /^The user would be unable to log in/],
  [{ kind: 'userAdd', user: 'jürgen', hasPassword: true, roles: ['root'] }, /^$/],
  [{ kind: 'roleAdd', role: 'app', permissions: [below('app/*', 'read')] }, /^The \* is not a wildcard/],
  [{ kind: 'roleAdd', role: 'app', permissions: [below('app/', 'read')] }, /^$/],
  [
    { kind: 'roleGrant', role: 'app', permission: { right: 'read', scope: { kind: 'key', key: 'app/' } } },
    /^This matches a single key/,
  ],
])('a preview warns of a user or role change that misses its purpose (%#)', async (change, warning) => {
  expect((await preview(change)).warnings.join('\n')).toMatch(warning);
});
