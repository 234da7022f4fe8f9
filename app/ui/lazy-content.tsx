import { type ComponentType, lazy, type ReactNode, Suspense, useDeferredValue } from 'react';

/**
 * Like `lazy` in a Suspense boundary, but the content appears as soon as its code has loaded. React keeps a fallback for
 * at least 300 ms, so the first render is deferred, which needs no fallback.
 */
export function lazyContent<Props extends object>(load: () => Promise<{ default: ComponentType<Props> }>) {
  let isLoaded = false;
  const Content = lazy(() => load().finally(() => (isLoaded = true)));
  /** `props` undefined: they are still loading. */
  return function LazyContent({ props, placeholder }: { props: Props | undefined; placeholder?: ReactNode }) {
    const isDue = useDeferredValue(props !== undefined, isLoaded);
    return <Suspense fallback={placeholder}>{isDue && props ? <Content {...props} /> : placeholder}</Suspense>;
  };
}
