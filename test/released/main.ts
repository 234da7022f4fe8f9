/**
 * Records what releases answer to calls.txt: `node test/released/main.ts [RELEASE…]`, by default all of them. Each is
 * built from the repository's history. To add a release, add its commit to COMMIT_OF and calls for its new commands.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { releasedCommand, RELEASES } from '../fixtures/released-bundle.ts';
import { type Outcome, outcomeOf } from './outcome.ts';
import { play } from './play.ts';
import { writeRecording } from './recordings.ts';
import { callsIn, commandsIn } from './surface.ts';

const asked = process.argv.slice(2);
if (asked.some((word) => !RELEASES.some((release) => release === word)))
  throw new Error(`the releases are ${RELEASES.join(', ')}`);

for (const release of asked.length > 0 ? asked : RELEASES) await record(release, releasedCommand(release));

async function record(release: string, script: string): Promise<void> {
  const outcomes: Outcome[] = [];
  for await (const played of play(script, release)) {
    process.stderr.write(`${release} ${played.exitCode} ${played.call.name}\n`);
    outcomes.push(outcomeOf(played));
  }
  const { contract } = (await import(join(script, '../../../electron/contract/contract.ts'))) as { contract: unknown };
  const helpOf = (words: string[]) =>
    execFileSync(process.execPath, ['--no-warnings', script, ...words, '--help'], { encoding: 'utf8' });
  writeRecording(release, { surface: [...commandsIn(helpOf), ...callsIn(contract)], outcomes });
}
