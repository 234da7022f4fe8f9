/**
 * Runs an election, some writes and a hand-over between three members that exist in memory only. V8 compiles a function
 * when it is first called, and the code for a leader change has hardly run before. Without this warm-up the first
 * change takes several times as long as the next.
 */
import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { PaxosCore } from '../../paxos/core.ts';
import type { PaxosCoreOptions, PaxosCoreInput } from '../../paxos/interface.ts';
import { decodePeerFrame, encodePeerFrame, FRAME_LENGTH_BYTES } from '../peer/codec.ts';

const LEADERS = 3;
const WRITES = 20;
const TICK_MS = 10;
const GIVE_UP_MS = 10_000;

/** Resolves with the members that led, in order. Other work of the event loop continues meanwhile. */
export async function warmUpElections(): Promise<MemberSlot[]> {
  const members = [1, 2, 3];
  const cores = members.map((self) => new PaxosCore(optionsOf(self, members), null));
  const core = (member: MemberSlot) => cores[member - 1] as PaxosCore;
  const inputs: { readonly to: MemberSlot; readonly input: PaxosCoreInput }[] = [];
  for (const to of members)
    for (const member of members) if (member !== to) inputs.push({ to, input: { kind: 'link', member, up: true } });
  const leaders: MemberSlot[] = [];
  for (let nowMs = TICK_MS; nowMs <= GIVE_UP_MS && leaders.length < LEADERS; nowMs += TICK_MS) {
    for (const to of members) inputs.push({ to, input: { kind: 'tick' } });
    processAll(inputs, core, nowMs);
    await eventLoopTurn();
    const leader = members.find((member) => core(member).status(nowMs).role === 'leader');
    if (leader === undefined || leader === leaders.at(-1)) continue;
    leaders.push(leader);
    for (let sequence = 1; sequence <= WRITES; sequence++) {
      const value = Buffer.from(`${leader}.${sequence}`);
      const request = { origin: leader, boot: leaders.length, sequence };
      inputs.push({ to: leader, input: { kind: 'propose', request, value } });
    }
    processAll(inputs, core, nowMs);
    inputs.push({ to: leader, input: { kind: 'transfer', target: (leader % members.length) + 1 } });
  }
  return leaders;
}

/** Disks and links of the rehearsal take no time. */
function processAll(
  inputs: { readonly to: MemberSlot; readonly input: PaxosCoreInput }[],
  core: (member: MemberSlot) => PaxosCore,
  nowMs: number,
): void {
  for (let next = inputs.shift(); next !== undefined; next = inputs.shift()) {
    const { to: self, input } = next;
    for (const effect of core(self).step(input, nowMs)) {
      if (effect.kind === 'persist') inputs.push({ to: self, input: { kind: 'durable', upTo: effect.sequence } });
      if (effect.kind === 'deliver') inputs.push({ to: self, input: { kind: 'applied', upTo: effect.entry.slot } });
      if (effect.kind !== 'send') continue;
      const message = decodePeerFrame(encodePeerFrame(effect.message).subarray(FRAME_LENGTH_BYTES)) as PeerMessage;
      inputs.push({ to: effect.to, input: { kind: 'message', from: self, message } });
    }
  }
}

function optionsOf(self: MemberSlot, members: readonly MemberSlot[]): PaxosCoreOptions {
  const configuration = firstConfiguration(
    members.map((memberSlot) => {
      const name = `rehearsal-${memberSlot}`;
      return {
        memberSlot,
        nodeId: `n-${name}`,
        name,
        address: '127.0.0.1',
        peerPort: memberSlot,
        clientPort: memberSlot,
      };
    }),
  );
  return {
    self,
    configuration,
    heartbeatMs: 50,
    electionTimeoutMs: 300,
    seed: self,
    maxUndecidedSlots: 4096,
    maxBatchBytes: 1024 * 1024,
  };
}
