import { expect, it } from 'vitest';
import type { DrillGrammarEntry } from '../../../contract/drills/drills.ts';
import { parseDrill } from './drill-file.ts';
import { drillGrammar } from './grammar.ts';

const valuesOf = ({ name, values, names }: DrillGrammarEntry) =>
  name === 'steps' ? ['[{wait: 1 s}]'] : [...values, ...(names ? ['one'] : [])];

it.each(drillGrammar.steps)('every value suggested for the chaos drill step $name is valid', (step) => {
  expect(valuesOf(step)).not.toEqual([]);
  const needed = step.settings.filter(({ isOptional }) => !isOptional);
  for (const value of valuesOf(step))
    for (const settings of [needed, step.settings]) {
      const entries = [`${step.name}: ${value}`, ...settings.map((one) => `${one.name}: ${valuesOf(one)[0]}`)];
      expect(parseDrill(`name: a\nsteps: [{${entries.join(', ')}}]`, 'a').steps).not.toEqual([]);
    }
});

it.each(['expect', 'abort'] as const)('every entry suggested under %s in a chaos drill file is valid', (place) => {
  for (const { name, values } of drillGrammar[place])
    expect(() => parseDrill(`name: a\nsteps: [{wait: 1 s}]\n${place}: {${name}: ${values[0]}}`, 'a')).not.toThrow();
});
