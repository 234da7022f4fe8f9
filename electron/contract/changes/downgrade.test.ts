import { expect, it } from 'vitest';
import { downgradeRisks } from './downgrade.ts';

it.each([
  ['0.6.0-aaa', ['0.6.0-fff'], []],
  ['0.10.0-aaa', ['0.9.0-fff', ''], []],
  ['0.6.0-aaa', [''], []],
  ['0.6.0-fff', ['0.6.1-aaa'], [{ subject: '0.6.1', text: expect.stringContaining('0.6.1 to 0.6.0') }]],
  [
    '0.9.0-aaa',
    ['0.10.0-aaa', '0.9.5-aaa', '0.8.0-aaa'],
    [{ subject: '0.10.0', text: expect.stringContaining('0.10.0 to 0.9.0') }],
  ],
])('installing %s over %j is a downgrade only if a present version is later', (release, present, risks) => {
  expect(downgradeRisks(release, present)).toEqual(risks.map((risk) => ({ kind: 'downgrade', ...risk })));
});
