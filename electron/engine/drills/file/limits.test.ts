/** The limits of a drill's steps. Each is tried from both sides, one unit apart. */
import { expect, it } from 'vitest';
import { FailureError } from '../../state/failures/failure.ts';
import { parseDrill } from './drill-file.ts';

const step = (entries: string) => `name: mine\nsteps: [{${entries}}]`;

function isTaken(text: string): boolean {
  try {
    return parseDrill(text, 'mine.yaml').steps.length > 0;
  } catch (error) {
    if (error instanceof FailureError) return false;
    throw error;
  }
}

it.each<[text: string, min: number, max: number]>([
  [step('wait: N ms'), 0, 3_600_000],
  [step('wait: 0 to N ms'), 0, 3_600_000],
  [step('isolate: leader, for: N ms'), 1000, 3_600_000],
  [step('kill: leader, for: N ms'), 1000, 3_600_000],
  [step('pause client: lock holder, for: N ms'), 1000, 3_600_000],
  [step('slow links: leader, for: 2 s, delay: N ms'), 1, 10_000],
  [step('slow links: leader, for: 2 s, delay: 5 ms, jitter: N ms'), 0, 10_000],
  [step('lossy links: leader, for: 2 s, loss: N %'), 1, 99],
  [step('slow disk: leader, for: 2 s, delay: N ms'), 1, 10_000],
  [step('starved cpu: leader, for: 2 s, cpu: N %'), 2, 90],
  [step('crash loop: leader, for: 2 s, up: N ms'), 100, 60_000],
])('the chaos drill file %j accepts N only from %d to %d', (text, min, max) => {
  const taken = [min - 1, min, max, max + 1].map((value) => isTaken(text.replace('N', String(value))));
  expect(taken).toEqual([false, true, true, false]);
});

it('a chaos drill may have 20 application health checks, but not 21', () => {
  const probes = (length: number) => Array.from({ length }, (_, at) => `{name: p${at}, tcp: "db1:5432"}`).join();
  expect([20, 21].map((count) => isTaken(`${step('wait: 1 s')}\nprobes: [${probes(count)}]`))).toEqual([true, false]);
});
