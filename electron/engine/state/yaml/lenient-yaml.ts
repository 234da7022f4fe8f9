/** What the readers of Synod's own YAML files share: they take words as people write them. */
import { isScalar, type Node } from 'yaml';
import { MAX_YAML_DEPTH, type YamlProblem, parseYamlTree } from './yaml-tree.ts';

/** The maximum number of values after aliases are expanded. */
const MAX_YAML_VALUES = 100_000;

/** null: there is no content. `what`: the thing that a file holds, such as "drill". `offset`: a position in the text. */
export function parseLenientYaml(
  text: string,
  what: string,
  refuse: (offset: number, message: string) => never,
): Node | null {
  if (text.startsWith('```')) refuse(0, 'remove the ``` that Markdown puts around code.');
  // Text that was copied from a web page or a chat is indented with no-break spaces.
  return parseYamlTree(text.replaceAll('\u00a0', ' '), {
    maxValues: MAX_YAML_VALUES,
    maxTokens: MAX_YAML_VALUES,
    refuse: (offset, problem) => refuse(offset, described(problem, what)),
  });
}

function described(problem: YamlProblem, what: string): string {
  switch (problem.kind) {
    case 'syntax':
      return `${problem.message}.`;
    case 'unknownAlias':
      return `no "&${problem.name}" comes before "*${problem.name}".`;
    case 'secondDocument':
      return `a file can contain only one ${what}.`;
    case 'tooLong':
      return `this is too long for a ${what} file. Check that it is the right file.`;
    case 'tooDeep':
      return `lists and maps can be nested at most ${MAX_YAML_DEPTH} levels deep.`;
    case 'tooManyValues':
      return `with its aliases expanded, a ${what} can have at most ${MAX_YAML_VALUES} values.`;
  }
}

/** The known word that people mean, whatever their case and separators: "Slow_Links" is "slow links". */
export function matchKeyword<T extends string>(text: string, known: readonly T[]): T | undefined {
  return known.find((one) => normalizeKeyword(one) === normalizeKeyword(text));
}

export function normalizeKeyword(word: string): string {
  return word.toLowerCase().replaceAll(/[\s_-]/g, '');
}

export function unknownKeywordMessage(word: string, known: readonly string[]): string {
  return `"${word}" is not valid here. Expected one of: ${known.join(', ')}.`;
}

/** The text as it was written, so that a host called 007 keeps its name. */
export function yamlSourceText(node: Node | null): string {
  return isScalar(node) ? (node.source ?? '').trim() : '';
}
