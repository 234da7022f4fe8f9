/** A standby's copy of the signers with which its source's tokens are verified. */
import { beforeEach, expect, it } from 'vitest';
import type { AuthData } from '../../kv/admin/admin-change.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { prepareSeedMachine } from '../../server/startup/seed-content.ts';
import { mirrorAccess } from './mirror.ts';
import type { StandbyDeps } from './source.ts';
import { StandbyEditor } from './state-editor.ts';

let machine: KeyValueMachine;
beforeEach(() => void (machine = prepareSeedMachine(new KeyValueMachine(), { revisionBump: 0, purpose: 'standby' })));

function apply(operation: KvOperation) {
  const slot = machine.appliedUpTo + 1;
  const header = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot };
  return machine.apply(slot, encodeCommand(header, operation))?.result;
}

/** Returns the standby's signers. */
async function mirror(signers: string[], users: AuthData | null = null) {
  const source: Partial<StandbyDeps['source']> = {
    changedUsers: async () => users,
    synodFacts: async () => ({ isStandby: false, revoked: [], signers }),
    leaseIds: async () => [],
  };
  const node: Partial<StandbyDeps['node']> = {
    machine,
    async propose(operation) {
      const result = apply(operation);
      return result?.kind === 'standby' ? result.response.outcome : 'outdated';
    },
    addSigner: async (signer) => void apply({ kind: 'admin', request: { verb: 'signer add', signer } }),
    catchUp: async () => undefined,
    revoke: () => undefined,
    limit: () => undefined,
  };
  const deps = { source, node } as StandbyDeps;
  await mirrorAccess(deps, await StandbyEditor.open(deps.node), { isThorough: false });
  return machine.admin.auth.signers;
}

const users: AuthData = { isEnabled: true, revision: 7, users: [], roles: [] };

it("a standby cluster copies its source's new auth token verification keys in order, and writes nothing while they stay the same", async () => {
  expect(await mirror(['b@c-1', 'a@c-1'])).toEqual(['b@c-1', 'a@c-1']);
  expect(await mirror(['c@c-1', 'b@c-1', 'a@c-1'])).toEqual(['c@c-1', 'b@c-1', 'a@c-1']);
  await mirror(['c@c-1', 'b@c-1', 'a@c-1']);
  expect(machine.appliedUpTo).toBe(3);
});

it("a standby cluster keeps its source's auth token verification keys when the users change", async () => {
  await mirror(['a@c-1']);
  expect(await mirror(['a@c-1'], users)).toEqual(['a@c-1']);
  expect(machine.admin.auth.revision).toBe(7);
});

it('a standby cluster drops an auth token verification key that its source has dropped, and keeps the users', async () => {
  await mirror(['a@c-1'], users);
  expect(await mirror(['b@c-1'])).toEqual(['b@c-1']);
  expect(machine.admin.auth.revision).toBe(7);
});
