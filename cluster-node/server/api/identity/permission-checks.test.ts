/** Whom a closed cluster answers. */
import { expect, test } from 'vitest';
import { NEW_STANDBY } from '../../../kv/admin/standby-state.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { REVISION_REQUEST } from '../../../shared/contract/clients/revision-request.ts';
import { encodeAuthor } from '../../../shared/contract/clients/stamp.ts';
import { AFTER_PROMOTION, DETACHED_FREEZE, freezeMemberId } from '../../../shared/contract/clients/standby.ts';
import { AlarmType, RangeRequest } from '../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../backend/backend.ts';
import { ApiCaller } from './caller.ts';
import type { GrpcCall } from './identified-call.ts';
import { withPermissionChecks } from './permission-checks.ts';
import { AuthTokens } from './tokens.ts';

const [RANGE, LOG_IN] = ['/etcdserverpb.KV/Range', '/etcdserverpb.Auth/Authenticate'];
const READ = RangeRequest.encode(RangeRequest.create({ key: Buffer.from('a') })).finish();
const NAMES = ['app', 'root', CONSOLE_USER];

function clusterThatIs(state: 'frozen' | 'replaced' | 'freezing' | 'standby', { hasLogins = true } = {}) {
  const machine = new KeyValueMachine();
  const users = ['app', 'root'].map((name) => ({ name, passwordHash: null, roles: name === 'root' ? [name] : [] }));
  const memberId = String(freezeMemberId({ standby: 7, attempt: state === 'frozen' ? 1 : AFTER_PROMOTION }));
  machine.admin.restore({
    auth: { ...machine.admin.auth.content(), isEnabled: hasLogins, users },
    alarms: state === 'frozen' || state === 'replaced' ? [{ memberId, type: AlarmType.CORRUPT }] : [],
    places: [],
    ...(state === 'standby' && { standby: NEW_STANDBY }),
  });
  const backend = { machine, isFreezing: state === 'freezing', admission: () => null } as unknown as ClientApiBackend;
  const { methods } = withPermissionChecks(backend, {
    methods: new Map([RANGE, LOG_IN].map((path) => [path, async () => new Uint8Array(0)])),
    streams: new Map(),
    bidiMethods: new Map(),
  });
  const callerOf = (name: string, isStandby = true) => {
    const authorOf = () => encodeAuthor({ address: '', certificate: name, user: null });
    const tokens = new AuthTokens(backend, () => 0);
    return new ApiCaller({ backend, tokens, commonName: () => name, authorOf, isStandby }, null, true);
  };
  const counted: GrpcCall['counted'][] = [];
  async function answered(path: string, request: Uint8Array, isStandby = true) {
    const ask = async (name: string) => {
      const call = { caller: callerOf(name, isStandby), counted: {}, timeoutMs: 1000 } as GrpcCall;
      counted.push(call.counted);
      return methods.get(path)?.(request, call);
    };
    const results = await Promise.allSettled(NAMES.map(ask));
    return NAMES.filter((_, at) => results[at]?.status === 'fulfilled');
  }
  return { callerOf, answered, counted };
}

test.for([
  ['standby', 'is a standby'],
  ['frozen', 'has frozen'],
  ['replaced', 'has frozen'],
  ['freezing', 'has frozen'],
] as const)('a %s cluster counts refused clients in its metrics, but no console or standby', async ([state, why]) => {
  const { answered, counted } = clusterThatIs(state);
  await answered(RANGE, READ, false);
  await answered(RANGE, READ, true);
  const refusal = { outcome: 'turnedAway', error: expect.stringContaining(why) as string };
  expect(counted).toEqual([{ refusal }, { refusal }, {}, {}, {}, {}]);
});

test.for(['replaced', 'freezing', 'standby'] as const)(
  "the header that marks a standby cluster's requests gives no access to the keys of a cluster that is %s, not even to root",
  async (state) => {
    for (const hasLogins of [true, false])
      expect(await clusterThatIs(state, { hasLogins }).answered(RANGE, READ)).toEqual([CONSOLE_USER]);
  },
);

test('a standby cluster that logs in as root can read the last writes of the closed primary cluster during its promotion', async () => {
  const { answered } = clusterThatIs('frozen');
  expect(await answered(RANGE, READ)).toEqual(['root', CONSOLE_USER]);
  expect(await answered(RANGE, READ, false)).toEqual([CONSOLE_USER]);
});

test('a promoted standby cluster can still log in to the primary cluster that it replaced, and ask for its revision', async () => {
  const { answered } = clusterThatIs('replaced');
  expect([await answered(LOG_IN, READ), await answered(RANGE, REVISION_REQUEST)]).toEqual([NAMES, NAMES]);
  expect(await answered(RANGE, REVISION_REQUEST, false)).toEqual([CONSOLE_USER]);
});

test.for([
  [{ standby: 7, attempt: 1 }, true, ['root', CONSOLE_USER]],
  [{ standby: 7, attempt: AFTER_PROMOTION }, false, ['root', CONSOLE_USER]],
  [{ standby: 7, attempt: AFTER_PROMOTION }, true, [CONSOLE_USER]],
  [DETACHED_FREEZE, false, [CONSOLE_USER]],
] as const)(
  "only some users may set or lift a standby's freeze of its source: %o, lift: %s, users: %o",
  ([freeze, thaws, names]) => {
    const { callerOf } = clusterThatIs('frozen');
    expect(NAMES.filter((name) => callerOf(name).mayChangeFreeze(freeze, { thaws }))).toEqual(names);
  },
);
