/** Describes all commands and options for the completion scripts. */
import type { Command, Option } from 'commander';
import { helpTopics } from '../parsing/topics.ts';

export interface CompletionWord {
  readonly text: string;
  readonly description: string;
}

/** Names from the fleet, of kinds such as "cluster node". `synod complete-names` finds them. */
export interface FleetNames {
  readonly kinds: string;
}

export interface OptionCompletion extends CompletionWord {
  /**
   * The option's value: one of these words, a name from the fleet, a file, or any text. null: the option has no value.
   */
  readonly takes: readonly string[] | FleetNames | 'file' | 'text' | null;
}

export interface CommandCompletions {
  /** The command so far: " host add" after `synod host add`, empty after `synod`. */
  readonly at: string;
  /** Subcommands, or the possible values of an argument. */
  readonly commands: readonly CompletionWord[];
  readonly options: readonly OptionCompletion[];
  /** Kinds of fleet names that its arguments accept. Empty: none. */
  readonly kinds: string;
  /** Whether an argument is a file on this computer. */
  readonly takesFile: boolean;
}

/** The kind of fleet name for placeholders such as `<host>`. */
const kindsOf: Readonly<Record<string, string>> = {
  host: 'host',
  hosts: 'host',
  cluster: 'cluster',
  node: 'node',
  of: 'host node cluster',
  drill: 'builtInDrill savedDrill',
};

/** For the commands whose placeholder does not tell. */
const kindsAt: Readonly<Record<string, string>> = { ' drill delete': 'savedDrill', ' drill save': '' };

export function commandCompletionsOf(program: Command): CommandCompletions[] {
  const everywhere = program.options.filter(({ long }) => long !== '--version').map(optionWord);
  const visit = (command: Command, at: string): CommandCompletions[] => [
    {
      at,
      commands: [
        ...command.commands.map((one) => ({ text: one.name(), description: one.description() })),
        ...command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []).map(undescribed),
      ],
      options:
        command === program ? program.options.map(optionWord) : [...command.options.map(optionWord), ...everywhere],
      kinds: kindsAt[at] ?? command.registeredArguments.flatMap((argument) => kindsOf[argument.name()] ?? []).join(' '),
      takesFile: command.registeredArguments.some((argument) => ['file', 'drill'].includes(argument.name())),
    },
    ...command.commands.flatMap((one) => visit(one, `${at} ${one.name()}`)),
  ];
  const places = visit(program, '');
  return [...places.filter(({ at }) => at !== ' help'), ...places.map(asDescribed)];
}

/** `synod help` accepts all commands and topics. */
function asDescribed({ at, commands }: CommandCompletions): CommandCompletions {
  const words = at === '' ? [...commands, ...Object.keys(helpTopics).map(undescribed)] : commands;
  return { at: ` help${at}`, commands: words, options: [], kinds: '', takesFile: false };
}

const undescribed = (text: string): CompletionWord => ({ text, description: '' });

function optionWord(option: Option): OptionCompletion {
  const text = option.long ?? option.flags;
  return { text, description: option.description, takes: option.required ? valuesOf(option) : null };
}

function valuesOf({ argChoices, flags }: Option): OptionCompletion['takes'] {
  if (argChoices) return argChoices;
  const kinds = kindsOf[/<(\w+)>/.exec(flags)?.[1] ?? ''];
  if (kinds !== undefined) return { kinds };
  return /<(file|dir|\[host=\]dir)>/.test(flags) ? 'file' : 'text';
}
