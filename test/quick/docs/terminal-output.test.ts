/** The output that the manual shows is real: `test/system/cli/recordings.test.ts` has recorded it. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../fixtures/built.ts';
import { comparable, entriesIn, recordedEntries } from '../../fixtures/cli/recordings.ts';

const shown = globSync(['README.md', 'docs/**/*.md'], { cwd: root }).flatMap((page) =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/^```console\n(.*?)^```/gms)].flatMap(([, block = '']) =>
    entriesIn(block).map((entry) => ({ page, entry })),
  ),
);

it('the README, the tutorial and a runbook each show terminal output', () => {
  expect(shown.map(({ page }) => page)).toEqual(
    expect.arrayContaining(['README.md', 'docs/start/tutorial.md', 'docs/runbooks/no-quorum.md']),
  );
});

it.for(shown)("the terminal output in $page matches the start of a recorded command's output", ({ entry }) => {
  const wanted = comparable(entry);
  const beginnings = recordedEntries(100).map((one) => comparable(one).slice(0, wanted.length));
  expect(beginnings).toContain(wanted);
});
