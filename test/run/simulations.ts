/** Every simulation, with the words that select it and the number of seeds in a long run. */
export const SIMULATOR = 'test/simulation/main.ts';
export const SIMULATIONS = [
  { words: [], seeds: 5000 },
  { words: ['--recovery'], seeds: 2000 },
  { words: ['--forgetting'], seeds: 2000 },
  { words: ['--leases'], seeds: 2000 },
  { words: ['--server'], seeds: 2000 },
  { words: ['--races'], seeds: 200 },
  { words: ['fleet'], seeds: 3000 },
];
