import { pino } from 'pino';
import { expect, it } from 'vitest';
import { NOW, nodeIdOf } from '../status/observed-under-test.ts';
import { storeWithCluster } from '../telemetry/store-under-test.ts';
import { FaultLedger } from './ledger.ts';
import { backgroundForTest } from '../../state/operations/background-under-test.ts';

const [clusterId, faultId, nodeId] = ['c-00000001', 'f-00000001', nodeIdOf(1)];
const nature = { kind: 'partition' as const, title: 'cut', links: [], pausesNodes: false };

/** A fault of 50 s that was ordered at second 0, and confirmed at second 4. */
function injected() {
  let now = NOW;
  const clock = () => now;
  const store = storeWithCluster(clock);
  const open = () =>
    new FaultLedger({
      store,
      clock,
      background: backgroundForTest(),
      agents: {} as never,
      natureOf: () => nature,
      log: pino({ level: 'silent' }),
    });
  let ledger = open();
  const answer = (asked: number, arrived: number, remainingMs: number | null) => {
    now = NOW + arrived * 1000;
    const faults = remainingMs === null ? [] : [{ faultId, fault: nature, remainingMs, droppedMessages: 1 }];
    ledger.noteHeld(nodeId, { faults, isComplete: true }, NOW + asked * 1000);
  };
  ledger.begin({ ...nature, faultId, clusterId, ttlMs: 50_000 });
  answer(0, 4, 50_000);
  ledger.release(faultId);
  return {
    answer,
    reopen: () => (ledger = open()),
    event: (kind: 'faultInjected' | 'faultEnded', second: number) => {
      const events = [{ kind, faultId, atUnixMs: NOW + second * 1000, sequence: 1, text: '' }];
      ledger.takeNodeEvents({ hostId: '', nodeId, boot: 1, events: events as never });
    },
    seconds: () =>
      ledger
        .recorded({ clusterId, fromUnixMs: 0, toUnixMs: 2 * NOW })
        .flatMap((one) => [one.fromUnixMs, one.toUnixMs].map((at) => at && (at - NOW) / 1000)),
  };
}

it('a delayed status response from a node does not mark an injected fault that has ended as active again', () => {
  const { answer, seconds } = injected();
  answer(54, 54, null);
  answer(50, 58, 1000);
  expect(seconds()).toEqual([0, 54]);
});

it('a delayed status response from a node neither ends nor extends the recorded period of an injected fault', () => {
  const { answer, seconds } = injected();
  answer(-1, 6, null);
  expect(seconds()).toEqual([0, null]);
  answer(40, 50, 12_000);
  answer(70, 70, null);
  expect(seconds()).toEqual([0, 54]);
});

it("an injected fault takes its start and end from the node's events, and keeps them if the clock offset differs after a console restart", () => {
  const { answer, event, reopen, seconds } = injected();
  answer(60, 60, null);
  event('faultInjected', 2);
  event('faultEnded', 52);
  expect(seconds()).toEqual([2, 52]);
  reopen();
  event('faultInjected', 7);
  event('faultEnded', 57);
  expect(seconds()).toEqual([2, 52]);
});
