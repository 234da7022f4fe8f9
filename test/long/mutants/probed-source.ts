/** Inserts a call of `mutantProbe` (probe.ts) at each mutant of a file. The code behaves as before. */
import ts from 'typescript';
import { descendants, type Mutant } from './mutants.ts';

interface Insertion {
  readonly offset: number;
  readonly text: string;
}

export function probedSource(content: string, mutants: readonly Mutant[]): string {
  return mutants
    .flatMap(insertions)
    .sort((a, b) => b.offset - a.offset || Number(b.text.endsWith(',')) - Number(a.text.endsWith(',')))
    .reduce((result, { offset, text }) => result.slice(0, offset) + text + result.slice(offset), content);
}

function insertions({ id, node, replacement }: Mutant): Insertion[] {
  const comparison = isPlainOperation(node) ? `, () => Object.is(${node.getText()}, ${replacement})` : '';
  const probe = `globalThis.mutantProbe?.('${id}'${comparison})`;
  if (ts.isBlock(node) || ts.isCaseOrDefaultClause(node)) return [{ offset: node.statements.pos, text: `${probe};` }];
  if (ts.isForStatement(node))
    return [
      { offset: node.getStart(), text: `{${probe};` },
      { offset: node.end, text: '}' },
    ];
  const chain = wholeChain(ts.isArrowFunction(node) ? node.body : node);
  return [
    { offset: chain.getStart(), text: `(${probe},` },
    { offset: chain.end, text: ')' },
  ];
}

/** Parentheses inside `a?.b.c()` would end the optional chain or lose `this`. */
function wholeChain(node: ts.Node): ts.Node {
  const { parent } = node;
  const isLink =
    ts.isPropertyAccessExpression(parent) || ts.isElementAccessExpression(parent) || ts.isCallExpression(parent);
  return isLink && parent.expression === node ? wholeChain(parent) : node;
}

/** Whether the probe may evaluate the expression once more, to compare its value with the mutant's. */
function isPlainOperation(node: ts.Node): boolean {
  const isOperation = ts.isBinaryExpression(node) || ts.isPrefixUnaryExpression(node);
  const isVariable = ts.isIdentifier(node) || ts.isPropertyAccessExpression(node);
  return (isOperation || isVariable) && !descendants(node).some(mayHaveEffect);
}

function mayHaveEffect(node: ts.Node): boolean {
  const { FirstAssignment, LastAssignment, PlusPlusToken, MinusMinusToken } = ts.SyntaxKind;
  if (ts.isPrefixUnaryExpression(node) || ts.isPostfixUnaryExpression(node))
    return node.operator === PlusPlusToken || node.operator === MinusMinusToken;
  if (node.kind >= FirstAssignment && node.kind <= LastAssignment) return true;
  return [ts.isCallLikeExpression, ts.isAwaitExpression, ts.isYieldExpression, ts.isDeleteExpression].some((is) =>
    is(node),
  );
}
