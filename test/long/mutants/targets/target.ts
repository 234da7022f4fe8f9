import type ts from 'typescript';
import type { Change } from '../mutants.ts';

/** A folder's source files and the tests that judge its mutants. All lists hold glob patterns. */
export interface Target {
  readonly sources: readonly string[];
  /** Only tests that CI runs. They must import the sources, not the built programs. */
  readonly tests: readonly string[];
  /** Like `tests`, but run only after all of those have passed. */
  readonly lastTests: readonly string[];
  /** A mutant may write to a wrong path, so its tests must run as a user who owns no other files. */
  readonly writesFiles: boolean;
  /** Replaces the general mutation operators. */
  readonly changes?: (source: ts.SourceFile) => Change[];
}
