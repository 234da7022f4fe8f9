/** Tokens as a caller presents them: to the node that issued them, to another node, and on a stream that stays open. */
import { Socket } from 'node:net';
import { beforeEach, expect, test } from 'vitest';
import type { AdminChange } from '../../../kv/admin/admin-change.ts';
import { rootOnly } from '../../../kv/admin/rights.ts';
import { signerForStandby } from '../../../kv/admin/signers.ts';
import { encodeCommand, type KvOperation } from '../../../kv/command.ts';
import { authErrors } from '../../../kv/errors.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import { createCallerResolver } from './caller.ts';
import { AuthTokens } from './tokens.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
let machine: KeyValueMachine;
let nowUnixMs: number;

function apply(operation: KvOperation) {
  const slot = machine.appliedUpTo + 1;
  const header = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot };
  const applied = machine.apply(slot, encodeCommand(header, operation));
  if (applied?.result.kind !== operation.kind) throw new Error(`not applied: ${JSON.stringify(operation)}`);
  return applied.result;
}

function change(...changes: AdminChange[]): void {
  for (const one of changes) expect(machine.admin.change(one)).toBe(true);
}

/** All nodes have the same machine. */
function startNode(clusterId = 'c-00000001') {
  const backend = { clusterId, machine, propose: (operation: KvOperation) => Promise.resolve(apply(operation)) };
  const tokens = new AuthTokens(backend, () => nowUnixMs);
  const callerWith = (token: string) =>
    createCallerResolver(new Socket(), { backend, tokens })(new Map([['token', token]]));
  const accepts = (token: string) => callerWith(token).denial(() => true) === null;
  return { tokens, callerWith, accepts };
}

beforeEach(() => {
  machine = new KeyValueMachine();
  nowUnixMs = Date.UTC(2026, 0, 1);
  change(
    { verb: 'user add', user: 'root', passwordHash: 'first' },
    { verb: 'user grant-role', user: 'root', role: 'root' },
    { verb: 'user add', user: 'ann', passwordHash: 'first' },
    { verb: 'auth enable' },
  );
});

test('every node of the cluster accepts an auth token, and another cluster refuses it', async () => {
  const token = await startNode().tokens.issue('ann', 'first');
  expect(startNode().callerWith(token).user()).toBe('ann');
  expect(startNode().callerWith(token).denial(rootOnly)).toBe(authErrors.permissionDenied);
  expect(startNode('c-00000002').accepts(token)).toBe(false);
});

test.for<[string, AdminChange[]]>([
  ['a new password', [{ verb: 'user passwd', user: 'ann', passwordHash: 'second' }]],
  ['the deletion of its user', [{ verb: 'user delete', user: 'ann' }]],
  [
    'a new user of the same name',
    [
      { verb: 'user delete', user: 'ann' },
      { verb: 'user add', user: 'ann', passwordHash: 'second' },
    ],
  ],
  ['a time without authentication', [{ verb: 'auth disable' }, { verb: 'auth enable' }]],
])('an auth token is invalid after %s', async ([, changes]) => {
  const node = startNode();
  const token = await node.tokens.issue('ann', 'first');
  const stream = node.callerWith(token);
  expect(stream.user()).toBe('ann');
  change(...changes);
  // A new login publishes a key if the node needs one.
  expect(node.accepts(await node.tokens.issue('root', 'first'))).toBe(true);
  expect(stream.denial(() => true)).toBe(authErrors.invalidToken);
  expect([node.accepts(token), startNode().accepts(token)]).toEqual([false, false]);
});

test('an auth token in which any part was changed is refused', async () => {
  const node = startNode();
  const parts = (await node.tokens.issue('ann', 'first')).split('.');
  nowUnixMs += 1;
  const others = (await startNode().tokens.issue('root', 'first')).split('.');
  const changed = others.map((part, at) => parts.with(at, part).join('.'));
  expect([...changed, 'nonsense', `${parts.join('.')}x`].filter(node.accepts)).toEqual([]);
  expect(node.accepts(parts.join('.'))).toBe(true);
});

test('an auth token lasts a day, then as long as it is used every five minutes, or its stream is open', async () => {
  const node = startNode();
  const token = await node.tokens.issue('ann', 'first');
  const stream = node.callerWith(token);
  const acceptsAfter = (ms: number, by = node) => {
    nowUnixMs += ms;
    return by.accepts(token);
  };
  expect(stream.user()).toBe('ann');
  expect([acceptsAfter(DAY_MS), acceptsAfter(1, startNode())]).toEqual([true, false]);
  expect([acceptsAfter(0), acceptsAfter(5 * MINUTE_MS), acceptsAfter(5 * MINUTE_MS + 1)]).toEqual([true, true, false]);
  expect(stream.user()).toBe('ann');
});

test('logins at one node share one log write, and an auth token names the slot that a node must have applied to verify it', async () => {
  const { tokens } = startNode();
  const issued = await Promise.all([tokens.issue('ann', 'first'), tokens.issue('root', 'first')]);
  issued.push(await tokens.issue('ann', 'first'));
  expect([machine.appliedUpTo, ...issued.map((token) => tokens.isAhead(token))]).toEqual([1, false, false, false]);
  machine = new KeyValueMachine();
  expect(issued.map((token) => startNode().tokens.isAhead(token))).toEqual([true, true, true]);
});

/** Replaces the machine with that of a successor, whose log is shorter. */
function succeed(clusterId: string): void {
  const { signers, ...auth } = machine.admin.auth.content();
  machine = new KeyValueMachine();
  const inherited = signers.map((signer) => signerForStandby(signer, clusterId));
  machine.admin.restore({ auth: { ...auth, signers: inherited }, alarms: [], places: [] });
}

test("a promoted standby cluster accepts the old primary's auth tokens without waiting for their log slot, and so does a standby promoted after it", async () => {
  const first = await startNode('c-00000001').tokens.issue('ann', 'first');
  succeed('c-00000001');
  const successor = startNode('c-00000002');
  expect([successor.callerWith(first).isAhead, successor.callerWith(first).user()]).toEqual([false, 'ann']);
  const second = await successor.tokens.issue('ann', 'first');
  succeed('c-00000002');
  expect([first, second].map(startNode('c-00000001').accepts)).toEqual([true, true]);
});

test.for<[string, AdminChange[]]>([
  ['a new password', [{ verb: 'user passwd', user: 'ann', passwordHash: 'second' }]],
  ['the deletion of its user', [{ verb: 'user delete', user: 'ann' }]],
  ['a time without authentication', [{ verb: 'auth disable' }, { verb: 'auth enable' }]],
])("a promoted standby cluster refuses the old primary's auth token after %s", async ([, changes]) => {
  const token = await startNode('c-00000001').tokens.issue('ann', 'first');
  succeed('c-00000001');
  const successor = startNode('c-00000002');
  expect(successor.accepts(token)).toBe(true);
  change(...changes);
  expect(successor.accepts(token)).toBe(false);
});
