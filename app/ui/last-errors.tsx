import { labelOfLastError, type WithLastErrors } from '../../cluster-node/shared/contract/common/last-error.ts';

/** A line for each error, as it was seen. */
export function LastErrors({ lastErrors }: WithLastErrors) {
  return lastErrors?.map((error) => (
    <p key={error.text} data-testid="last-error">
      {labelOfLastError(error)}: <code className="font-mono text-[0.92em]">{error.text}</code>
    </p>
  ));
}
