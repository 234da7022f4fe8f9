import { expect, it } from 'vitest';
import type { DrillGrammarEntry } from '../../../contract/drills/drills.ts';
import { parseDrill } from './drill-file.ts';
import { drillGrammar } from './grammar.ts';

const valuesOf = ({ name, values, names }: DrillGrammarEntry) =>
  name === 'steps' ? ['[{wait: 1 s}]'] : [...values, ...(names ? ['one'] : [])];

it.each(drillGrammar.steps)('every value that the grammar suggests for the step $name is parsed', (step) => {
  expect(valuesOf(step)).not.toEqual([]);
  const needed = step.settings.filter(({ isOptional }) => !isOptional);
  for (const value of valuesOf(step))
    for (const settings of [needed, step.settings]) {
      const entries = [`${step.name}: ${value}`, ...settings.map((one) => `${one.name}: ${valuesOf(one)[0]}`)];
      expect(parseDrill(`name: a\nsteps: [{${entries.join(', ')}}]`, 'a').steps).not.toEqual([]);
    }
});

it.each(['expect', 'abort'] as const)('every entry that the grammar suggests under %s is parsed', (place) => {
  for (const { name, values } of drillGrammar[place])
    expect(() => parseDrill(`name: a\nsteps: [{wait: 1 s}]\n${place}: {${name}: ${values[0]}}`, 'a')).not.toThrow();
});
