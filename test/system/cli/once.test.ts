/** test/release/cli/installed.test.ts runs the whole demo, with the real runtime and the default timeouts. */
import { describe, expect, it } from 'vitest';
import { isBuilt, startSynod } from '../../fixtures/cli/synod.ts';

describe.skipIf(!isBuilt)('synod demo', () => {
  it('reports invalid options and exits with code 2', async () => {
    const wrong = [
      ['demo', '--nodes', 'many'],
      ['demo', '--once', '--nodes', '2'],
      ['demo', '--no-such-option'],
    ];
    for (const run of wrong.map((args) => startSynod(args))) {
      expect(await run.exited, run.said()).toBe(2);
      expect(run.said()).not.toBe('');
    }
  });
});
