/** Reads a cluster file. The schema says which entries there are; an error names the line and the cause. */
import { isMap, isScalar, isSeq, type Node, type YAMLMap } from 'yaml';
import type * as z from 'zod';
import {
  type ClusterFile,
  clusterFileJsonSchema,
  clusterFileSchema,
} from '../../../contract/changes/cluster-file-format.ts';
import { encodingProblem } from '../../../contract/basics/text-file.ts';
import { FailureError } from '../../state/failures/failure.ts';
import {
  unknownKeywordMessage,
  matchKeyword,
  yamlSourceText,
  parseLenientYaml,
} from '../../state/yaml/lenient-yaml.ts';

type Schema = z.core.JSONSchema.JSONSchema;
export type YamlPath = readonly PropertyKey[];

export interface ParsedClusterFile {
  readonly file: ClusterFile;
  readonly has: (path: YamlPath) => boolean;
  /** Throws FailureError `badClusterFile` for the entry at this path. */
  readonly refuse: (path: YamlPath, message: string) => never;
}

interface Reading {
  /** Where each entry begins in the text, by its path. */
  readonly offsets: Map<string, number>;
  readonly refuse: ParsedClusterFile['refuse'];
}

/** `source`: name of the file in messages. Throws FailureError `badClusterFile`. */
export function readClusterFile(text: string, source: string): ParsedClusterFile {
  const refuseAt = (offset: number, message: string): never => {
    const line = text.slice(0, offset).split('\n').length;
    throw new FailureError({
      kind: 'badClusterFile',
      message: `${source}, line ${line}: ${message}`,
      line,
      nextStep: 'Correct the file and try again. Nothing was changed.',
    });
  };
  const offsets = new Map<string, number>();
  const offsetOf = (path: YamlPath): number => offsets.get(idOf(path)) ?? (path.length && offsetOf(path.slice(0, -1)));
  const refuse = (path: YamlPath, message: string) => refuseAt(offsetOf(path), message);
  const tree = parseLenientYaml(text, 'cluster', refuseAt);
  if (!isMap(tree)) return refuse([], 'a cluster file needs the entries name and hosts; this file has no entries.');
  const parsed = clusterFileSchema.safeParse(valueOf(tree, clusterFileJsonSchema(), [], { offsets, refuse }));
  if (parsed.success) return { file: parsed.data, has: (path) => offsets.has(idOf(path)), refuse };
  const issues = parsed.error.issues.flatMap(causesOf);
  const { path = [], message = '' } = issues.toSorted((a, b) => offsetOf(a.path) - offsetOf(b.path))[0] ?? {};
  return refuse(
    path,
    offsets.has(idOf(path)) ? `${formatYamlPath(path)}: ${message}.` : `${formatYamlPath(path)} is missing.`,
  );
}

const idOf = (path: YamlPath): string => JSON.stringify(path);
export const formatYamlPath = (path: YamlPath): string => `"${path.findLast((part) => typeof part === 'string')}"`;

/** For a union schema, returns the issues of the variant that the file uses. */
function causesOf(issue: z.core.$ZodIssue): { path: YamlPath; message: string }[] {
  if (issue.code !== 'invalid_union') return [issue];
  const meant = issue.errors.find(([first]) => first?.code !== 'invalid_type' || first.path.length > 0);
  return meant?.flatMap(causesOf).map(({ path, message }) => ({ path: [...issue.path, ...path], message })) ?? [issue];
}

/** Converts a YAML node to the schema's type. Scalars are taken literally: `off` and `007` are strings. */
function valueOf(node: Node | null, schema: Schema, path: YamlPath, reading: Reading): unknown {
  const forms = schema.anyOf ?? [schema];
  const formOf = (...types: string[]) =>
    forms.find(({ type }) => [type].flat().some((one) => types.includes(one ?? '')));
  const [map, list, word] = [formOf('object'), formOf('array'), formOf('string', 'integer', 'number', 'boolean')];
  if (node === null || (isScalar(node) && node.value === null))
    // A section whose lines are commented out counts as left out.
    return map && !word && typeof path.at(-1) === 'string'
      ? undefined
      : reading.refuse(path, `${formatYamlPath(path)} has no value.`);
  if (isMap<Node, Node | null>(node) && map) return entriesOf(node, map, path, reading);
  const words = isSeq<Node | null>(node) ? node.items : [node];
  if (list && (isSeq(node) || (isScalar(node) && !word))) return itemsOf(node, list, path, reading);
  if (word && words.every((one) => isScalar(one)))
    return wordOf(words.map(yamlSourceText).join(','), word, path, reading);
  const wanted = list ? 'a list whose lines begin with "-"' : map ? 'entries such as "name: value"' : 'a single value';
  return reading.refuse(path, `${formatYamlPath(path)} takes ${wanted}.`);
}

function entriesOf(node: YAMLMap<Node, Node | null>, schema: Schema, path: YamlPath, reading: Reading): unknown {
  const { properties = {}, additionalProperties } = schema;
  const known = Object.keys(properties);
  const entries = new Map<string, unknown>();
  for (const { key, value } of node.items) {
    const name = matchKeyword(yamlSourceText(key), known) ?? yamlSourceText(key);
    const at = [...path, name];
    reading.offsets.set(idOf(at), key?.range?.[0] ?? node.range?.[0] ?? 0);
    const form = known.includes(name) ? properties[name] : additionalProperties;
    if (typeof form !== 'object') return reading.refuse(at, unknownKeywordMessage(name, known));
    if (entries.has(name)) return reading.refuse(at, `"${name}" is specified twice.`);
    // Programs write null for what is not set. An empty value is more likely a mistake.
    const isAbsent = isScalar(value) && value.value === null && value.source !== '';
    if (isAbsent) reading.offsets.delete(idOf(at));
    entries.set(name, isAbsent ? undefined : valueOf(value, form, at, reading));
  }
  return Object.fromEntries([...entries].filter(([, value]) => value !== undefined));
}

/** One text with commas is a list, too, as on the command line. */
function itemsOf(node: Node, { items }: Schema, path: YamlPath, reading: Reading): unknown[] {
  const form = typeof items === 'object' && !Array.isArray(items) ? items : {};
  const written = isSeq<Node | null>(node) ? node.items : yamlSourceText(node).split(',');
  return written.map((item, index) => {
    const at = [...path, index];
    reading.offsets.set(idOf(at), (typeof item === 'string' ? node : (item ?? node)).range?.[0] ?? 0);
    return typeof item === 'string' ? wordOf(item.trim(), form, at, reading) : valueOf(item, form, at, reading);
  });
}

function wordOf(text: string, schema: Schema, path: YamlPath, { refuse }: Reading): unknown {
  const problem = encodingProblem(text);
  if (problem !== null) return refuse(path, `${problem}.`);
  const oneOf = (known: readonly string[]) =>
    matchKeyword(text, known) ?? refuse(path, unknownKeywordMessage(text, known));
  if (schema.enum) return oneOf(schema.enum.map(String));
  if (schema.type === 'boolean')
    return ['true', 'yes', 'on'].includes(oneOf(['true', 'false', 'yes', 'no', 'on', 'off']));
  return schema.type === 'integer' && /^\d+$/.test(text) ? Number(text) : text;
}
