import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildNodeBundle } from '../../fixtures/node-bundle.ts';
import { CONTROLS, CORRECT } from '../../simulation/controls.ts';

test('the shipped node bundle contains no simulator code and none of its planted bugs', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'synod-shipped-'));
  try {
    const whole = await readFile(await buildNodeBundle(folder, { hasSourceMap: true }), 'utf8');
    // The source map repeats the sources, encoded, so its list of files is searched instead.
    const [program = '', map = ''] = whole.split('//# sourceMappingURL=data:application/json;base64,');
    expect(program).toContain('mayAcknowledge');
    const switches = Object.keys(CORRECT).filter(
      (name) => name !== 'rules' && name !== 'recovered' && name !== 'snapshot',
    );
    const words = ['test/simulation', 'SimulatedRuntime', ...Object.keys(CONTROLS), ...switches];
    expect(words.filter((word) => new RegExp(`\\b${word}\\b`).test(program))).toEqual([]);
    const { sources } = JSON.parse(Buffer.from(map, 'base64').toString()) as { sources: string[] };
    expect(sources.some((source) => source.includes('cluster-node/paxos/rules.ts'))).toBe(true);
    expect(sources.filter((source) => /(^|\/)test\//.test(source))).toEqual([]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
