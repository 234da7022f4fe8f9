/** Redirects calls of Node's functions. Each is wrapped only once: V8 throws optimized code away whenever a global changes. */
import { syncBuiltinESMExports } from 'node:module';

export type AnyFunction = (...given: unknown[]) => unknown;

const switches = new WeakMap<AnyFunction, { readonly real: AnyFunction; now: AnyFunction }>();

/** Node's own, also while it is redirected. */
export function functionOf(target: object, name: string): AnyFunction {
  const found = Reflect.get(target, name) as AnyFunction;
  return switches.get(found)?.real ?? found;
}

/** Returns a function that ends the redirection. */
export function redirect(target: object, name: string, to: unknown): () => void {
  const one = switches.get(Reflect.get(target, name) as AnyFunction) ?? wrap(target, name);
  one.now = to as AnyFunction;
  return () => void (one.now = one.real);
}

function wrap(target: object, name: string) {
  const real = functionOf(target, name);
  const one = { real, now: real };
  const value = (...given: unknown[]) => one.now.apply(target, given);
  // Such as the form for `promisify`.
  Object.setPrototypeOf(value, real);
  switches.set(value, one);
  Object.defineProperty(target, name, { value, configurable: true, writable: true, enumerable: true });
  syncBuiltinESMExports();
  return one;
}
