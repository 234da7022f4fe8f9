/** What was released keeps working: the recorded calls of each release, replayed against today's program. */
import { beforeAll, describe, expect, test } from 'vitest';
import { isBuilt } from '../../fixtures/cli/synod.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { RELEASES } from '../../fixtures/released-bundle.ts';
import { deliberate } from '../../fixtures/released/deliberate.ts';
import { type Played, play } from '../../fixtures/released/play.ts';
import { breaksSince } from '../../fixtures/released/recordings.ts';

describe.skipIf(!isBuilt)("today's program", () => {
  const today: Played[] = [];

  beforeAll(async () => {
    for await (const played of play(lightCommand, null)) today.push(played);
  }, 900_000);

  test.for(RELEASES)('ends each call as %s did, with the same fields', (release) => {
    const meant = deliberate.flatMap(({ against, calls }) => (against.includes(release) ? Object.entries(calls) : []));
    const found = breaksSince(release, today);
    const surprises = today.filter(({ call }) => call.name in found && !meant.some(([name]) => name === call.name));
    const said = surprises.map(({ call, stderr }) => `synod ${call.name}\n${stderr}`);
    expect(found, said.join('\n')).toEqual(Object.fromEntries(meant));
  });
});
