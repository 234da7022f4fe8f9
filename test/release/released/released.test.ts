/** Scripts keep working: the recorded calls of the previous release, replayed against today's program. */
import { expect, test } from 'vitest';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { deliberate } from '../../fixtures/released/deliberate.ts';
import { type Played, play } from '../../fixtures/released/play.ts';
import { breaksOfRecording } from '../../fixtures/released/recording.ts';

test.skipIf(!isBuilt)('recorded CLI calls behave as in the previous release', { timeout: 900_000 }, async () => {
  const today: Played[] = [];
  for await (const played of play(lightCommand, 'replay')) today.push(played);
  const meant = Object.fromEntries(deliberate.flatMap(({ calls }) => Object.entries(calls)));
  const found = breaksOfRecording(today);
  const surprises = today.filter(({ call }) => call.name in found && !(call.name in meant));
  expect(found, surprises.map(({ call, stderr }) => `synod ${call.name}\n${stderr}`).join('\n')).toEqual(meant);
});
