import { Component, type ReactNode } from 'react';
import { Button } from '../ui/button.tsx';

interface Props {
  /** The error is cleared when this value changes. */
  readonly place?: unknown;
  readonly children: ReactNode;
}

interface State {
  readonly error: Error | null;
  readonly place: unknown;
}

/** Shows an error in place of a screen that failed to render. The rest of the console stays usable. */
export class ErrorBoundary extends Component<Props, State> {
  override state: State = { error: null, place: this.props.place };

  static getDerivedStateFromProps({ place }: Props, state: State): State | null {
    return place === state.place ? null : { error: null, place };
  }

  static getDerivedStateFromError(error: unknown): { error: Error } {
    return { error: error instanceof Error ? error : new Error(String(error)) };
  }

  override render(): ReactNode {
    const { error } = this.state;
    if (error === null) return this.props.children;
    return (
      <div role="alert" className="m-6 max-w-2xl rounded-lg border border-bad/50 bg-badwash p-5">
        <h1 className="text-lg font-semibold">This screen could not be displayed</h1>
        <p className="mt-1">Your clusters and running operations are not affected. {error.message}</p>
        <pre className="my-3 max-h-60 overflow-auto rounded-md bg-bg p-3 font-mono text-2xs">{error.stack}</pre>
        <Button onClick={() => this.setState({ error: null })}>Try again</Button>
      </div>
    );
  }
}
