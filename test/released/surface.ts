/** What a release offers: its commands with their options, and the calls of its contract. */
import { getEventIteratorSchemaDetails, isContractProcedure } from '@orpc/contract';
import * as z from 'zod';

/**
 * One line for each thing that must stay:
 *
 *   synod kv put --seen <>      an option, here with a value
 *   kv.put                      a call
 *   kv.put(why)                 a field of its input
 *   kv.put(why?)                which may be left out
 *   reachability.state = 'ok'   a closed value in any input or output, with the last two names of its path
 */
export type Surface = readonly string[];

/** Read from the help, which is all that a built program tells. It leaves out hidden options. */
export function commandsIn(helpOf: (words: string[]) => string, words: string[] = []): Surface {
  const help = helpOf(words);
  const section = (title: string) => new RegExp(`^${title}:\n((?:.+\n?)+)`, 'm').exec(help)?.[1] ?? '';
  const command = ['synod', ...words].join(' ');
  const options = [...section('Options').matchAll(/^ {2}(?:-\w, )?(--[\w-]+)( <)?/gm)]
    .filter(([, name]) => name !== '--help')
    .map(([, name, value]) => `${command} ${name}${value ? ' <>' : ''}`);
  const found = [command, ...options];
  // Each group of commands gets a `help` from the parser.
  for (const [, name = ''] of section('Commands').matchAll(/^ {2}([\w-]+)(?! \[command\])(?= |$)/gm))
    found.push(...commandsIn(helpOf, [...words, name]));
  return found;
}

export function callsIn(contract: unknown): Surface {
  return schemasIn(contract).flatMap(({ path, input, output }) => {
    const call = path.join('.');
    const fields = variantsOf(input).flatMap(({ properties = {}, required = [] }) =>
      Object.keys(properties).flatMap((name) => (required.includes(name) ? [name] : [name, `${name}?`])),
    );
    return [call, ...fields.map((name) => `${call}(${name})`), ...closedIn(input, path), ...closedIn(output, path)];
  });
}

/** The fields that a release did not know, and that one of its calls needs now. A new kind of input may need any. */
export function newlyNeededIn(contract: unknown, released: Surface): string[] {
  const isKnown = (entry: string) => released.includes(entry);
  return schemasIn(contract)
    .filter(({ path }) => isKnown(path.join('.')))
    .flatMap(({ path, input }) =>
      variantsOf(input)
        .filter(({ properties }) => closedIn(properties?.['kind'], [...path, 'kind']).every(isKnown))
        .flatMap(({ required = [] }) => required.map((name) => `${path.join('.')}(${name})`)),
    )
    .filter((entry) => !isKnown(entry));
}

function schemasIn(contract: unknown, path: string[] = []): { path: string[]; input: Schema; output: Schema }[] {
  if (!isContractProcedure(contract))
    return Object.entries(contract as object).flatMap(([name, one]) => schemasIn(one, [...path, name]));
  const { inputSchema, outputSchema } = contract['~orpc'];
  const output = getEventIteratorSchemaDetails(outputSchema)?.yields ?? outputSchema;
  return [{ path, input: jsonSchemaOf(inputSchema, 'input'), output: jsonSchemaOf(output, 'output') }];
}

type Schema = z.core.JSONSchema.JSONSchema;

function jsonSchemaOf(schema: unknown, io: 'input' | 'output'): Schema {
  return schema instanceof z.ZodType ? z.toJSONSchema(schema, { io, unrepresentable: 'any' }) : {};
}

function variantsOf(schema: unknown): Schema[] {
  if (typeof schema !== 'object' || schema === null) return [];
  const { anyOf = [], oneOf = [], allOf = [], items } = schema as Schema;
  return [schema as Schema, ...[...anyOf, ...oneOf, ...allOf, items].flatMap(variantsOf)];
}

function closedIn(schema: unknown, path: readonly string[]): string[] {
  return variantsOf(schema).flatMap(({ properties = {}, enum: values = [], const: only }) => [
    ...[...values, only]
      .filter((one) => typeof one === 'string')
      .map((one) => `${path.slice(-2).join('.')} = '${one}'`),
    ...Object.entries(properties).flatMap(([name, one]) => closedIn(one, [...path, name])),
  ]);
}
