import { expect, it } from 'vitest';
import { downgradeTo } from './downgrade.ts';

it.each([
  ['0.6.0-aaa', ['0.6.0-fff'], undefined],
  ['0.10.0-aaa', ['0.9.0-fff', ''], undefined],
  ['0.6.0-aaa', [''], undefined],
  ['0.6.0-fff', ['0.6.1-aaa'], { from: '0.6.1', to: '0.6.0' }],
  ['0.9.0-aaa', ['0.10.0-aaa', '0.9.5-aaa', '0.8.0-aaa'], { from: '0.10.0', to: '0.9.0' }],
])('detects whether installing %s over %j is a downgrade: %j', (release, present, downgrade) => {
  expect(downgradeTo(release, present)).toEqual(downgrade);
});
