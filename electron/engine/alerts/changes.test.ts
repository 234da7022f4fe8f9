import { expect, it } from 'vitest';
import { wordsFor } from './changes.ts';

const [ofAll, ofHost] = [{ untilUnixMs: 9 }, { untilUnixMs: 9, nodeId: 'n-1' }];
const context = { cluster: 'orders', nowUnixMs: 5, members: [{ nodeId: 'n-1', hostId: 'h-1' }], hostName: () => 'db1' };

it.for([
  [null, [ofHost], 'There was no such silence. Still silenced: db1.'],
  ['h-1', [ofAll, ofHost], 'The silence for alerts of orders about db1 has ended. Still silenced: the whole cluster.'],
  [null, [ofAll, { ...ofHost, untilUnixMs: 1 }], 'The silence for alerts of orders has ended.'],
] as const)('says what the end of a silence leaves (%#)', ([hostId, silences, says]) => {
  expect(wordsFor({ kind: 'silence', forMs: null, hostId }, { ...context, silences }).outcome).toBe(says);
});
