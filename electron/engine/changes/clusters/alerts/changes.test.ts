import { expect, it } from 'vitest';
import { describeAlertChange } from './changes.ts';
import { withProxy } from './proxy.ts';

const [ofAll, ofHost] = [{ untilUnixMs: 9 }, { untilUnixMs: 9, nodeId: 'n-1' }];
const context = { cluster: 'orders', nowUnixMs: 5, members: [{ nodeId: 'n-1', hostId: 'h-1' }], hostName: () => 'db1' };

it.for([
  [null, [ofHost], 'There was no such silence. Still silenced: db1.'],
  [
    'h-1',
    [ofAll, ofHost],
    'The silence for alerts of orders about db1 was removed. Still silenced: the whole cluster.',
  ],
  [null, [ofAll, { ...ofHost, untilUnixMs: 1 }], 'The silence for alerts of orders was removed.'],
] as const)('unmuting alerts reports which other alert silences remain (%#)', ([hostId, silences, says]) => {
  expect(describeAlertChange({ kind: 'silence', forMs: null, hostId }, { ...context, silences }).outcome).toBe(says);
});

it('changing the proxy for alerts keeps the stored password only for the same proxy and user', () => {
  const proxy = { url: 'http://proxy.test', user: 'ops', except: [] };
  const present = withProxy({ duties: {}, secrets: {} }, { ...proxy, password: 'hush' });
  expect(present.duties).toEqual({ proxy });
  expect(withProxy(present, { ...proxy, except: ['a.test'] }).secrets).toEqual({ 'proxy/password': 'hush' });
  expect(() => withProxy(present, { ...proxy, url: 'http://other.test' })).toThrow('does not have the password');
  expect(withProxy(present, null)).toEqual({ duties: {}, secrets: {} });
});
