/** A runbook as the commands that a reader would type, each with the heading above it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Runbook } from '../../cluster-node/contract/runbooks.ts';

export interface WrittenCommand {
  readonly line: string;
  /** The comment "exit code 4" behind the line says so. */
  readonly exitCode: number;
}

export interface Section {
  readonly heading: string;
  readonly commands: readonly WrittenCommand[];
}

export const textOf = (runbook: Runbook): string =>
  readFileSync(join(import.meta.dirname, `../../docs/runbooks/${runbook}.md`), 'utf8');

export const sectionsOf = (runbook: Runbook): Section[] => sectionsIn(textOf(runbook));

export function sectionsIn(page: string): Section[] {
  const [, ...sections] = page.split(/^#{2,3} /m);
  return sections.map((text) => ({
    heading: text.slice(0, text.indexOf('\n')),
    commands: [...text.matchAll(/^ *```sh\n(.*?)^ *```/gms)]
      .flatMap(([, block = '']) => block.split(/(?<!\\)\n/))
      .map((line) => line.trim())
      .filter((line) => line !== '')
      .map((line) => ({ line, exitCode: Number(/#.*exit code:? (\d+)/.exec(line)?.[1] ?? 0) })),
  }));
}
