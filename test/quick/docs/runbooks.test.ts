/** The runbooks of the contract are the pages of the manual, and all have one form. test/system/runbooks runs their commands. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runbookSchema, runbookTitles } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import { sectionsOf, textOf } from '../../fixtures/runbooks/page.ts';

it("the manual's runbook pages match the runbook names that the API can refer to", () => {
  const pages = readdirSync(join(import.meta.dirname, '../../../docs/runbooks'));
  expect(pages.toSorted()).toEqual(runbookSchema.options.map((name) => `${name}.md`).toSorted());
});

it.each(runbookSchema.options)('the runbook %s has symptoms, steps and commands to verify the result', (runbook) => {
  expect(textOf(runbook).match(/^##? .*/gm)).toEqual([
    `# ${runbookTitles[runbook]}`,
    '## Symptoms',
    '## What to do',
    '## Verify the result',
  ]);
  expect(sectionsOf(runbook).at(-1)?.commands).not.toEqual([]);
});
