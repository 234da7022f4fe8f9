/**
 * `npm run bench -- packets [--rounds 20] [--seed 1] [--ipv6] [--only-kills]`: faults in the kernel, on hosts of the lab (needs root).
 * First each kind must hit what it is aimed at, and nothing else. Then console, agents and nodes are killed at random moments:
 * the rules must have no effect after their deadline, leave foreign rules alone, and be gone after the next contact.
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { Random } from '../../../cluster-node/basics/random.ts';
import { setup } from '../../build-once.ts';
import { startEngine } from '../../engine/engine-under-test.ts';
import { packetRound, packetSteps } from '../../hosts/packet-round.ts';
import { startLab } from '../../lab/lab.ts';
import { showDrill, showEffects, showEnds } from './effects.ts';
import { createSite, type Site } from './site.ts';

export async function benchPackets(args: readonly string[]): Promise<void> {
  const options = {
    rounds: { type: 'string', default: '20' },
    seed: { type: 'string', default: '1' },
    ipv6: { type: 'boolean', default: false },
    'only-kills': { type: 'boolean', default: false },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  await setup();
  await using lab = await startLab({ hosts: 4 });
  await using cleanUp = new AsyncDisposableStack();
  const site = await createSite(lab, values.ipv6, cleanUp);
  if (!values['only-kills']) for (const show of [showDrill, showEffects]) await withConsole(site, show);
  const random = new Random(Number(values.seed));
  const steps = random.shuffled(packetSteps);
  let outlived = 0;
  for (let round = 0; round < Number(values.rounds); round++) {
    const step = steps[round % steps.length] ?? '';
    const { tables, packets, health } = await packetRound(site, step, random);
    process.stdout.write(
      `round ${round + 1}, ${step}: ${tables} tables left behind, ${packets} packets stopped. ${health}\n`,
    );
    outlived += tables;
  }
  assert.ok(outlived > 0, 'no rule outlived its console, so these rounds show nothing');
  await withConsole(site, showEnds);
  process.stdout.write(`${outlived} tables outlived their console. All expired in time, and were removed later.\n`);
}

async function withConsole(site: Site, work: typeof showEffects): Promise<void> {
  const { engine, client } = await startEngine(site.stateDir, site.resources);
  await work(site, client).finally(() => engine.close());
}
