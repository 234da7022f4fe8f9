/** A sample of `npm run test:long -- dead-ends`. Its seeds give the changes up, which no other test does. */
import { expect, it, onTestFinished } from 'vitest';
import { Bed } from '../../long/dead-ends/bed.ts';
import { optionsOf, play, type Trial } from '../../long/dead-ends/trial.ts';

const sample: Trial[] = [{ change: 'add', state: 'quota', steps: 6, seed: 1 }];

it.for(sample.map((trial) => [optionsOf(trial), trial] as const))(
  'the suggested remedies resolve an interrupted change: %s',
  { timeout: 300_000 },
  async ([, trial]) => {
    const bed = await Bed.open();
    onTestFinished(() => bed.close());
    await bed.create();
    const { wasInterrupted, deadEnd, story } = await play(bed, trial);
    expect({ wasInterrupted, deadEnd }, story.join('\n')).toEqual({ wasInterrupted: true, deadEnd: null });
    expect(story, story.join('\n')).toContain('synod cluster abandon orders --yes --refuse-clients: done');
  },
);
