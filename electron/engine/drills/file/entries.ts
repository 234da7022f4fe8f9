/** Reads the entries of a YAML map. The error for an invalid entry gives its line and the allowed values. */
import { HOUR_MS } from '../../../contract/basics/period.ts';
import { isMap, isScalar, isSeq, type Node, type Pair } from 'yaml';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { parsePercentInput } from '../../../contract/basics/quantities.ts';
import { encodingProblem } from '../../../contract/basics/text-file.ts';
import { FailureError } from '../../state/failures/failure.ts';
import {
  normalizeKeyword,
  unknownKeywordMessage,
  matchKeyword,
  yamlSourceText,
  parseLenientYaml,
} from '../../state/yaml/lenient-yaml.ts';
import { type DurationRange, parseDuration } from './duration.ts';

interface DrillText {
  lineOf(node: Node | null): number;
  refuse(at: Node | null, message: string): never;
}

/** All methods throw FailureError `drillInvalid`. */
export class DrillFileSection {
  readonly #node: Node | null;
  readonly #pairs = new Map<string, Pair<Node, Node | null>>();
  readonly #file: DrillText;

  /** `source`: name of the file in error messages. */
  static ofFile(text: string, source: string): DrillFileSection {
    const lineAt = (offset = 0) => text.slice(0, offset).split('\n').length;
    const refuseAt = (offset: number | undefined, message: string): never => {
      const line = lineAt(offset);
      throw new FailureError({
        kind: 'drillInvalid',
        message: `${source}, line ${line}: ${message}`,
        line,
        nextStep: 'Correct the file and check it again. Nothing was changed.',
      });
    };
    const contents = parseLenientYaml(text, 'drill', refuseAt);
    const hint = 'a drill needs the entries "name" and "steps", but this file has no entries.';
    return new DrillFileSection(contents, hint, {
      lineOf: (node) => lineAt(node?.range?.[0]),
      refuse: (at, message) => refuseAt(at?.range?.[0], message),
    });
  }

  /** `hint`: the message if `node` is not a map. */
  private constructor(node: Node | null, hint: string, file: DrillText) {
    const pairs = isMap<Node, Node | null>(node) ? node.items : file.refuse(node, hint);
    this.#node = node;
    this.#file = file;

    for (const pair of pairs) {
      const key = yamlSourceText(pair.key);
      if (this.has(key)) file.refuse(pair.key, `"${key}" is specified twice.`);
      this.#pairs.set(normalizeKeyword(key), pair);
    }
  }

  /** The line on which the map begins. */
  get line(): number {
    return this.#file.lineOf(this.#node);
  }

  has(key: string): boolean {
    return this.#pairs.has(normalizeKeyword(key));
  }

  refuse(key: string, message: string): never {
    return this.#file.refuse(this.#pairs.get(normalizeKeyword(key))?.key ?? this.#node, message);
  }

  allowOnly(known: readonly string[]): this {
    const other = [...this.#pairs.values()]
      .map(({ key }) => yamlSourceText(key))
      .find((key) => !matchKeyword(key, known));
    return other === undefined ? this : this.refuse(other, unknownKeywordMessage(other, known));
  }

  /** "" if it is missing. A list of words is joined by commas. */
  text(key: string): string {
    const value = this.#value(key);
    const words = isSeq<Node | null>(value) ? value.items : [value];
    if (!words.every((word) => word === null || isScalar(word))) this.#wrong(key, 'a string without nested entries');
    const text = words.map(yamlSourceText).join(', ');
    const problem = encodingProblem(text);
    return problem === null ? text : this.refuse(key, `${problem}.`);
  }

  /** A text that must be there, and is taken as it is written. */
  literal(key: string): string {
    const value = this.#value(key);
    if (!isScalar(value)) return this.#wrong(key, 'a single string; put it in quotes');
    // YAML takes the "!" of "! pg_isready" for a tag, which would leave the opposite command.
    if (value.tag?.startsWith('!')) this.refuse(key, `"${key}" starts with "!", so put it in quotes.`);
    return (value.value !== null && this.text(key)) || this.#wrong(key, 'a non-empty string');
  }

  /** Like `literal`, but keeps spaces inside quotes, so that " 1 " does not match "10". */
  exact(key: string): string {
    const [text, value] = [this.literal(key), this.#value(key)];
    return isScalar(value) && value.type?.startsWith('QUOTE') ? (value.source ?? text) : text;
  }

  number(key: string): number {
    const number = Number(this.text(key) || Number.NaN);
    return Number.isFinite(number) ? number : this.#wrong(key, 'a number, such as 0.5');
  }

  oneOf<T extends string>(key: string, known: readonly T[]): T {
    const text = this.text(key);
    return matchKeyword(text, known) ?? this.refuse(key, unknownKeywordMessage(text, known));
  }

  time(key: string, fromMs = 0, upToMs = HOUR_MS): DurationRange {
    const time = parseDuration(this.text(key));
    if ('kind' in time) return this.#wrong(key, `a duration with a unit; ${time.message}`);
    if (time.fromMs < fromMs) return this.#wrong(key, `at least ${formatDuration(fromMs)}`);
    return time.toMs > upToMs ? this.#wrong(key, `at most ${formatDuration(upToMs)}`) : time;
  }

  /** Reads a percentage within these bounds, and returns it as a ratio. */
  share(key: string, from = 0, upTo = 100): number {
    const ratio = parsePercentInput(this.text(key), { min: from / 100, max: upTo / 100 });
    return typeof ratio === 'number'
      ? ratio
      : this.#wrong(key, `a percentage from ${from} % to ${upTo} %; ${ratio.message}`);
  }

  count(key: string, from: number, upTo: number): number {
    const count = Number(/^\d+$/.exec(this.text(key))?.[0]);
    return count >= from && count <= upTo ? count : this.#wrong(key, `a whole number from ${from} to ${upTo}`);
  }

  /** null: it is missing, or has no value. */
  map(key: string, known: readonly string[]): DrillFileSection | null {
    const value = this.#value(key);
    if (value === null || (isScalar(value) && value.value === null)) return null;
    const hint = `"${key}" must have entries such as "${known[0]}: …".`;
    return new DrillFileSection(value, hint, this.#file).allowOnly(known);
  }

  /** `hint`: the message for an item that is not a map. */
  list(key: string, hint: string): DrillFileSection[] {
    const value = this.#value(key);
    if (!isSeq<Node>(value) || value.items.length === 0) return this.#wrong(key, 'a list whose lines start with "-"');
    return value.items.map((item) => new DrillFileSection(item, hint, this.#file));
  }

  #value(key: string): Node | null {
    return this.#pairs.get(normalizeKeyword(key))?.value ?? null;
  }

  #wrong(key: string, wanted: string): never {
    return this.refuse(
      key,
      this.has(key) ? `"${key}" must be ${wanted}.` : `"${key}" is missing: it must be ${wanted}.`,
    );
  }
}
