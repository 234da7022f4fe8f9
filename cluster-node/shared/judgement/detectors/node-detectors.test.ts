import { expect, it } from 'vitest';
import { recordedSampleSchema } from '../../contract/calls/recording.ts';
import { NodeDetectors } from './node-detectors.ts';

/** The verdicts after each second. */
function verdictsOn(...runs: readonly (readonly [seconds: number, figures: (second: number) => object])[]) {
  const detectors = new NodeDetectors();
  return runs.flatMap(([length, figures]) =>
    Array.from({ length }, (_, second) => {
      const sample = recordedSampleSchema.parse({ atUnixMs: 0, spanMs: 1000, peers: [], ...figures(second + 1) });
      detectors.take(sample, { heartbeatMs: 50, electionTimeoutMs: 300 });
      return detectors.verdicts;
    }),
  );
}

const peer = (silentMs: number, heartbeats: number, roundTripMs: number | null = 1) => ({
  peers: [{ memberSlot: 2, silentMs, heartbeats, roundTripMs }],
});
const calm = () => peer(60, 20);
const silent = (second: number) => peer(second * 1000 + 50, 0, null);
const lossy = () => ({ ...peer(1100, 5), tcpRetransmits: 8 });

it('a peer link is reported as cut after ten seconds of silence, until a heartbeat arrives', () => {
  const found = verdictsOn([2, calm], [12, silent], [1, () => peer(12_500, 10)]);
  expect(found.map(({ longSilent }) => longSilent?.length).join('')).toBe('000000000001110');
  expect(found.filter(({ lossyLinks }) => lossyLinks)).toEqual([]);
});

it('packet loss on a peer link is reported while it lasts, and a silence during it is not taken for a cut link', () => {
  const found = verdictsOn([4, lossy], [11, silent], [2, lossy], [4, calm]);
  expect(found.map(({ lossyLinks }) => Number(lossyLinks?.[0]?.isProven ?? 0)).join('')).toBe('000111111111100111100');
  expect(found.flatMap(({ longSilent }) => longSilent)).toEqual([]);
});

it.each([
  ['near the election timeout', peer(60, 20, 250), '00001111100'],
  ['well below it', peer(60, 20, 150), '00000000000'],
  ['that a pause prolongs', { ...peer(60, 20, 600), longestPauseMs: 500 }, '00000000000'],
])('a peer link is reported as slow only for lasting, very slow round trips: %s', (_, figures, wanted) => {
  const found = verdictsOn([7, () => figures], [2, () => peer(900, 0, null)], [2, calm]);
  expect(found.map(({ slowLinks = [] }) => slowLinks.length).join('')).toBe(wanted);
});

it('a cut link is detected even after minutes of packet loss', () => {
  expect(verdictsOn([300, lossy], [31, silent]).at(-1)?.longSilent).toEqual([2]);
});

it('retransmissions to a dead peer do not prove packet loss to another peer', () => {
  const beside = (other: ReturnType<typeof peer>, second: number) => ({
    tcpRetransmits: 3,
    peers: [...other.peers, { memberSlot: 3, silentMs: second * 1000, heartbeats: 0 }],
  });
  const found = verdictsOn([20, calm], [30, (at) => beside(calm(), at)], [8, (at) => beside(peer(1100, 5), 30 + at)]);
  expect(found.at(-1)?.lossyLinks).toEqual([{ memberSlot: 2, isProven: false }]);
});

it.each([
  ['a sender that stalls', { ...peer(1100, 5), tcpRetransmits: 0 }],
  ['a full queue', { ...peer(1100, 5, 900), tcpRetransmits: 8 }],
  ['pauses of the receiver', { ...lossy(), longestPauseMs: 1000 }],
  ['retransmissions of a host that is short of CPU', { ...lossy(), cpuWaitMs: 600 }],
  ['slight loss', { ...peer(300, 18), tcpRetransmits: 8 }],
])('packet loss is not proven by %s', (_, figures) => {
  const links = verdictsOn([10, () => figures]).flatMap(({ lossyLinks = [] }) => lossyLinks);
  expect(links.filter(({ isProven }) => isProven)).toEqual([]);
});

it.each([
  [{ lateMs: 700, cpuWaitMs: 700, cpuRunMs: 100 }, [null, 'cpu', 'cpu', 'cpu', null]],
  [{ lateMs: 10, cpuWaitMs: 700, cpuRunMs: 100 }, [null, null, null, null, null]],
  [{ lateMs: 700, cpuWaitMs: 700, cpuRunMs: 100, cgroupMemoryRatio: 0.99 }, Array(5).fill('memory')],
  [{ cgroupMemoryRatio: 0.99 }, [null, null, null, null, null]],
])('a CPU or memory shortage is reported only while it makes the node late: %j', (figures, wanted) => {
  expect(verdictsOn([3, () => figures], [2, calm]).map(({ shortage }) => shortage)).toEqual(wanted);
});

it.each([
  [{ longestPauseMs: 2000, cpuRunMs: 50, cpuWaitMs: 100 }, '1100'],
  [{ longestPauseMs: 500, cpuRunMs: 50, cpuWaitMs: 100 }, '0000'],
  [{ longestPauseMs: 2000, cpuRunMs: 1900, cpuWaitMs: 100 }, '0000'],
  [{ longestPauseMs: 2000, cpuRunMs: 50, cpuWaitMs: 1200 }, '0000'],
])('a pause is reported as a frozen process only if it was long and not spent on CPU: %j', (figures, wanted) => {
  const found = verdictsOn([1, () => figures], [3, calm]);
  expect(found.map(({ wasFrozen = false }) => Number(wasFrozen)).join('')).toBe(wanted);
});
