/** The real loop around a core whose effects the test dictates. */
import { crc32 } from 'node:zlib';
import type { PaxosEntry, PeerMessage } from '../../shared/contract/cluster/peer.ts';
import type { PaxosCoreEffect, PaxosCoreInput } from '../../paxos/interface.ts';
import type { AppendedLogRecord } from '../../storage/log/planner.ts';
import { CoreLoop, type CoreLoopDeps } from './core-loop.ts';

export const log = {
  append: () => {},
  flush: () => {},
  awaitPendingWrite: () => {},
  readEntries: () => Promise.resolve([] as PaxosEntry[]),
};

/** A core that answers each input with the next of the given lists of effects. */
export function scripted(script: PaxosCoreEffect[][], deps: Partial<CoreLoopDeps> = {}) {
  const inputs: PaxosCoreInput[] = [];
  const gathering: boolean[] = [];
  const done: string[] = [];
  const records: AppendedLogRecord[] = [];
  const core = {
    step: (input: PaxosCoreInput, _nowMs: number, isGathering = false) => {
      gathering.push(isGathering);
      inputs.push(input);
      return input.kind === 'applied' ? [] : (script.shift() ?? []);
    },
    status: () => {
      throw new Error('not asked for');
    },
    leaderBallot: 0,
  };
  const loop = new CoreLoop(core, {
    nowMs: () => 0,
    log: { ...log, append: (more) => records.push(...more), flush: () => done.push('flush') },
    apply: (slot) => {
      done.push(`apply ${slot}`);
      return null;
    },
    peers: { send: (to, message) => done.push(`send ${message.kind} to ${to}`), flush: () => {} },
    decidesAlone: () => false,
    onApplied: () => undefined,
    onAppliedUpTo: (slot) => done.push(`applied ${slot}`),
    onReadTaken: () => undefined,
    onReadReady: () => undefined,
    onRefused: () => undefined,
    onEvent: () => undefined,
    snapshotSlot: () => 0,
    offersSnapshot: () => false,
    onLost: () => {},
    onFetchSnapshot: () => {},
    onInstall: () => {},
    onTicked: () => {},
    onLogUnreadable: (error) => done.push(`unreadable: ${error.message}`),
    onEntryDamaged: (error) => done.push(`damaged: slot ${error.slot}`),
    ...deps,
  });
  return { loop, inputs, gathering, done, records };
}

export const turn = () => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
const nack: PeerMessage = { kind: 'nack', ballot: 1, promised: 2, configId: 1 };
export const send = (to: number, afterDurable: number): PaxosCoreEffect => ({
  kind: 'send',
  to,
  message: nack,
  afterDurable,
});
export const persist = (sequence: number): PaxosCoreEffect => ({
  kind: 'persist',
  sequence,
  record: { kind: 'promised', ballot: 1025 },
});
export const entryOf = (slot: number): PaxosEntry => {
  const value = Uint8Array.of(slot);
  return { slot, ballot: 1025, value, digest: crc32(value) };
};
