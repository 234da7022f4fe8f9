/**
 * The frame of every command. Its arguments and options are data, and the types of what `run` is given are inferred
 * from them: `<key>` is `given.key`, and `--as-known-by <node>` is `given.asKnownBy`. An omitted `<cluster>` is filled
 * in once the engine is open, so a command that needs it earlier declares `[cluster]`.
 */
import { Argument, type Command, Option } from 'commander';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { OnlyShown, planExitCodes } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { withEngine, withEngineCreatingStateDir, withReadOnlyEngine } from '../starting/with-engine.ts';
import { fetchStoredCluster } from './find.ts';
import { makeClusterArgumentOptional } from './cluster-argument.ts';
import type { ReadOnlyClient } from '../starting/reading-client.ts';

/** An argument or option. If it needs only a help text, a plain string can be used instead. */
interface Input {
  readonly about: string;
  /** `before`: the result of the last use of a repeated option. Throws InvalidArgumentError. */
  readonly parse?: (text: string, before: never) => unknown;
  readonly choices?: readonly string[];
  readonly default?: unknown;
  /** The default as the help shows it. */
  readonly defaultText?: string;
  readonly isRequired?: true;
  /** Other options, by their names in `given`. */
  readonly conflicts?: readonly string[];
}
type Inputs = Readonly<Record<string, string | Input>>;

type ValueOf<I> = I extends { parse: (...all: never[]) => infer T }
  ? T
  : I extends { choices: readonly (infer T)[] }
    ? T
    : string;
type Always = { isRequired: true } | { default: unknown };
type CamelCase<S> = S extends `${infer A}-${infer B}` ? `${A}${Capitalize<CamelCase<B>>}` : S & string;
type NameOf<Flag> = Flag extends `--${infer N} ${string}`
  ? CamelCase<N>
  : Flag extends `--${infer N}`
    ? CamelCase<N>
    : never;

/** The values of these options. */
export type OptionValues<O> = {
  readonly [F in keyof O as O[F] extends Always ? NameOf<F> : never]: ValueOf<O[F]>;
} & {
  readonly [F in keyof O as O[F] extends Always ? never : NameOf<F>]?: F extends `${string}>` ? ValueOf<O[F]> : boolean;
};

/** The values of the arguments in a usage such as "kv put <key> [value]". */
type Arguments<Usage, A> = Usage extends `${infer First} ${infer Rest}`
  ? Arguments<First, A> & Arguments<Rest, A>
  : Usage extends `<${infer N}...>` | `[${infer N}...]`
    ? Record<N, string[]>
    : Usage extends `<${infer N}>`
      ? Record<N, N extends keyof A ? ValueOf<A[N]> : string>
      : Usage extends `[${infer N}]`
        ? Partial<Record<N, N extends keyof A ? ValueOf<A[N]> : string>>
        : unknown;

/** `flags`: the command's own options that were typed, such as "--yes". */
export type CommandArgs<O> = OptionValues<O> & GlobalOptions & { readonly flags: readonly string[] };

/** The kinds of engine client, keyed by what happens if the state directory is missing. */
interface Clients {
  /** The command is refused. */
  existing: EngineClient;
  /** The folder is created, for what may be the first command of a fleet. */
  anew: EngineClient;
  /** An empty temporary folder is read instead, and then deleted. */
  reading: ReadOnlyClient;
  /** The command needs no engine, or opens it itself. */
  none: undefined;
}

/** Registers a command with the program. */
export type CommandEntry = (program: Command) => void;

export function defineCommand<
  Usage extends string,
  const A extends Inputs = {},
  const O extends Inputs = {},
  E extends keyof Clients = 'existing',
  Prepared = undefined,
>(
  usage: Usage,
  spec: {
    readonly about: string;
    readonly args?: A;
    readonly options?: O;
    /** Text at the end of the help. */
    readonly notes?: string;
    readonly engine?: E;
    /** See `EngineUse`. */
    readonly isOnDemand?: boolean;
    readonly isRepeatable?: boolean;
    /** Checks and reads input before the engine starts. */
    readonly prepare?: (given: Arguments<Usage, A> & CommandArgs<O>) => Prepared | Promise<Prepared>;
    readonly run: (given: Arguments<Usage, A> & CommandArgs<O>, client: Clients[E], prepared: Prepared) => unknown;
  },
): CommandEntry & { readonly path: string } {
  const [path = '', ...args] = usage.split(/ (?=[<[])/);
  const register: CommandEntry = (program) => {
    const added = defineCommandGroup(path, spec.about, spec.notes)(program);
    for (const one of args.map((text) => new Argument(text)))
      added.addArgument(described(one, spec.args?.[one.name()]));
    for (const [flags, input] of Object.entries<Inputs[string]>(spec.options ?? {}))
      added.addOption(described(new Option(flags), input));
    makeClusterArgumentOptional(added);
    added.action(async () => {
      const given = givenTo(added) as Arguments<Usage, A> & CommandArgs<O>;
      const prepared = (await spec.prepare?.(given)) as Prepared;
      const run = async (client?: ReadOnlyClient) => {
        if (client !== undefined && args[0] === '<cluster>' && added.processedArgs[0] === undefined)
          Object.assign(given, { cluster: (await fetchStoredCluster(client, undefined)).name });
        await spec.run(given, client as Clients[E], prepared);
      };
      const engines = {
        existing: withEngine,
        anew: withEngineCreatingStateDir,
        reading: withReadOnlyEngine,
        none: () => run(),
      };
      await engines[spec.engine ?? 'existing'](
        { ...given, isOnDemand: spec.isOnDemand, isRepeatable: spec.isRepeatable },
        run,
      ).catch((error: unknown) => {
        if (!(error instanceof OnlyShown)) throw error;
        printNote(error.message);
        process.exitCode = planExitCodes.pending;
      });
    });
  };
  return Object.assign(register, { path });
}

/** A parent of subcommands, such as "auth user". It must be registered before them. */
export function defineCommandGroup(path: string, about: string, notes?: string) {
  return (program: Command): Command => {
    const added = path.split(' ').reduce((above, word) => findSubcommand(above, word) ?? above.command(word), program);
    if (notes !== undefined) added.addHelpText('after', `\n${notes.trim()}`);
    return added.description(about);
  };
}

export const findSubcommand = ({ commands }: Command, word: string) => commands.find((one) => one.name() === word);

function described<T extends Argument | Option>(one: T, given: string | Input = ''): T {
  const input: Input = typeof given === 'string' ? { about: given } : given;
  one.description = input.about;
  if (input.parse) one.argParser(input.parse as (text: string, before: unknown) => unknown);
  if (input.choices) one.choices(input.choices);
  if (input.default !== undefined) one.default(input.default, input.defaultText);
  const { isRequired = false, conflicts = [] } = input;
  if (one instanceof Option) one.makeOptionMandatory(isRequired).conflicts([...conflicts]);
  return one;
}

/** An argument takes precedence over an option of the same name. */
function givenTo(called: Command): object {
  const args = called.registeredArguments.map((one, at) => [one.name(), called.processedArgs[at]]);
  const typed = called.options.filter((one) => called.getOptionValueSource(one.attributeName()) === 'cli');
  return {
    ...called.optsWithGlobals(),
    ...Object.fromEntries(args.filter(([, value]) => value !== undefined)),
    flags: typed.map(({ long }) => long),
  };
}
