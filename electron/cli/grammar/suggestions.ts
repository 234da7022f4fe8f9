/** Suggests commands in place of an unknown one. If it names a kind of object, the suggestion is about that kind too. */
import type { Command } from 'commander';
import { commandMeant, pathOf, type Respelled, readingsOf } from './spellings.ts';

/** Commands of other tools, whose counterparts take different arguments. */
const counterparts = new Map(
  Object.entries({
    'member list': 'synod status',
    'member add': 'synod cluster add-node HOST',
    'member remove': 'synod cluster remove-node NODE',
    endpoint: 'synod status',
    health: 'synod status',
    'move-leader': 'synod failover NODE',
    'cluster failover': 'synod failover NODE',
    'cluster upgrade': 'synod cluster apply',
    upgrade: 'synod cluster apply',
    'snapshot save': 'synod cluster backup --to FILE',
    'snapshot restore': 'synod cluster restore FILE --into CLUSTER',
    'snapshot status': 'synod backup verify FILE',
    'alarm list': 'synod status',
    'alarm disarm': 'synod cluster disarm',
    'lease timetolive': 'synod lease show LEASE',
    'host drain': 'synod host maintenance enter HOST',
    'host status': 'synod host health',
    drain: 'synod host maintenance enter HOST',
    'fault partition': 'synod fault inject --isolate NODE',
    get: 'synod kv get KEY',
    del: 'synod kv del KEY',
  }),
);

/** null: the command exists, or the parser can say more about it, such as which word was mistyped. */
export function suggestionFor(program: Command, { command, rest: [word, next] }: Respelled): string | null {
  if (command.commands.length === 0 || word === undefined || word === 'help' || word.startsWith('-')) return null;
  const typed = [...pathOf(command), word].join(' ');
  const lineOf = (one: Command) => ['synod', ...pathOf(one)].join(' ');
  // kubectl puts the verb first, as in "get hosts".
  const object = next === undefined ? undefined : commandMeant(program, command, next);
  const verb = word === 'get' && next?.endsWith('s') ? 'list' : word;
  const counterpart = counterparts.get(`${typed} ${next}`) ?? counterparts.get(typed);
  const below = command.commands
    .flatMap(({ commands }) => commands)
    .filter((one) => readingsOf(word).includes(one.name()));
  const swapped = object && (commandMeant(program, object, verb) ?? (below.length > 0 ? object : undefined));
  const lines = swapped ? lineOf(swapped) : (counterpart ?? below.map(lineOf).join(', '));
  return lines === '' ? null : `unknown command '${word}'. Did you mean ${lines}?`;
}
