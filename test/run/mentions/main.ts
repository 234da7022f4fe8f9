/** A part of `npm run check`: only the migrations may know about earlier releases. Run it in the repository's root. */
import { globSync, readFileSync } from 'node:fs';
import { COMMIT_OF } from '../../fixtures/released-bundle.ts';
import { mentionsIn, mustDescribeToday } from './mentions.ts';

const files = globSync('{app,electron,cluster-node}/**/*.{ts,tsx,js,css,html}')
  .map((path) => path.replaceAll('\\', '/'))
  .filter(mustDescribeToday)
  .toSorted();
const found = files.flatMap((path) =>
  mentionsIn(readFileSync(path, 'utf8'), Object.keys(COMMIT_OF)).map(({ line, words }) => `${path}:${line}: ${words}`),
);

for (const line of found) process.stdout.write(`${line}\n`);
process.stdout.write(`Found ${found.length} mentions of earlier releases in ${files.length} files.\n`);
if (found.length > 0) {
  process.stdout.write('Convert stored data in a migrations directory, and delete code that serves old programs.\n');
  process.exitCode = 1;
}
