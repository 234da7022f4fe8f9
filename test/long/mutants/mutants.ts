/** Lists the mutants of source files, draws a sample, and applies a mutant to its file. */
import { hash } from 'node:crypto';
import { Instrumenter } from '@stryker-mutator/instrumenter';
import ts from 'typescript';

export interface Mutant {
  /** Made from the text of the line, not its number, so that it survives edits elsewhere in the file. */
  readonly id: string;
  readonly file: string;
  readonly line: number;
  readonly node: ts.Node;
  readonly replacement: string;
}

export type Change = Pick<Mutant, 'node' | 'replacement'>;

const no = () => false;
const silentLogger = {
  isTraceEnabled: no,
  isDebugEnabled: no,
  isInfoEnabled: no,
  isWarnEnabled: no,
  isErrorEnabled: no,
  isFatalEnabled: no,
  trace: no,
  debug: no,
  info: no,
  warn: no,
  error: no,
  fatal: no,
};

export async function listMutants(
  file: string,
  content: string,
  ownChanges?: (source: ts.SourceFile) => Change[],
): Promise<Mutant[]> {
  const source = ts.createSourceFile(file, content, ts.ScriptTarget.Latest, true);
  const lines = content.split('\n');
  const occurrences = new Map<string, number>();
  const changes = ownChanges?.(source) ?? [...(await strykerChanges(source)), ...deletedStatements(source)];
  return changes.map(({ node, replacement }) => {
    const { line } = source.getLineAndCharacterOfPosition(node.getStart());
    const key = JSON.stringify([file, lines[line]?.trim(), node.getText().split('\n')[0], replacement]);
    const occurrence = (occurrences.get(key) ?? 0) + 1;
    occurrences.set(key, occurrence);
    return { id: hash('sha256', `${key}${occurrence}`).slice(0, 10), file, line: line + 1, node, replacement };
  });
}

async function strykerChanges(source: ts.SourceFile): Promise<Change[]> {
  // Strings are either messages, on which no code branches, or kinds, which the type checker guards.
  const { mutants } = await new Instrumenter(silentLogger).instrument(
    [{ name: source.fileName, content: source.text, mutate: true }],
    { plugins: null, ignorers: [], excludedMutations: ['StringLiteral'], legacyDecorators: false },
  );
  const nodes = new Map(descendants(source).map((node) => [`${node.getStart()}-${node.end}`, node]));
  return mutants
    .filter(({ status }) => status !== 'Ignored')
    .map(({ location: { start, end }, replacement }) => {
      const offsets = [start, end].map(({ line, column }) => source.getPositionOfLineAndCharacter(line, column));
      const node = nodes.get(offsets.join('-'));
      if (!node) throw new Error(`${source.fileName}:${start.line + 1}: no syntax node matches Stryker's mutant`);
      return { node, replacement };
    });
}

/** Stryker only empties whole blocks. A single forgotten call or assignment is the more likely bug. */
function deletedStatements(source: ts.SourceFile): Change[] {
  return descendants(source)
    .filter(ts.isExpressionStatement)
    .filter(({ parent }) => ts.isCaseClause(parent) || (ts.isBlock(parent) && parent.statements.length > 1))
    .map(({ expression }) => ({ node: expression, replacement: 'void 0' }));
}

/** The node and everything below it, parents first. */
export function descendants(node: ts.Node, found: ts.Node[] = []): ts.Node[] {
  found.push(node);
  node.forEachChild((child) => void descendants(child, found));
  return found;
}

/** A uniform sample. A mutant's rank depends only on the seed and its id, so an edit changes little of the sample. */
export function drawSample(mutants: readonly Mutant[], seed: number, size: number): Mutant[] {
  return mutants
    .map((mutant) => ({ mutant, rank: hash('sha256', `${seed} ${mutant.id}`) }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, size)
    .map(({ mutant }) => mutant);
}

export function mutatedSource({ node, replacement }: Mutant): string {
  const { text } = node.getSourceFile();
  // Another operator may have another precedence.
  const grouped = ts.isBinaryExpression(node) ? `(${replacement})` : replacement;
  return text.slice(0, node.getStart()) + grouped + text.slice(node.end);
}
