/**
 * Replaces a function of the product while a seed runs. That is how a control switches a guard off, without a switch in
 * what ships. A function declaration can be assigned to inside its module, and importers see that, so a hook of the
 * module loader appends such an assignment to each module.
 */
import { registerHooks } from 'node:module';

const PRODUCT = /\/(electron\/engine|cluster-node)\/.*\.ts$/;
const DECLARED = /^export (?:async )?function (\w+)/gm;
const REGISTER = 'registerSwappable';

const setters = new Map<unknown, (replacement: unknown) => void>();

/** Only affects modules that this thread loads afterwards. */
export function makeSwappable(): void {
  Reflect.set(globalThis, REGISTER, setters.set.bind(setters));
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      if (!PRODUCT.test(url)) return loaded;
      const source = typeof loaded.source === 'string' ? loaded.source : new TextDecoder().decode(loaded.source);
      const lines = [...source.matchAll(DECLARED)].map(
        ([, name]) => `${REGISTER}(${name}, (to) => { ${name} = to; });`,
      );
      return { ...loaded, source: [source, ...lines].join('\n') };
    },
  });
}

/** Returns a function that puts the original back. */
export function swap<F extends (...given: never[]) => unknown>(original: F, replace: (original: F) => NoInfer<F>) {
  const set = setters.get(original);
  if (set === undefined) throw new Error(`${original.name} is no exported function of the product`);
  set(replace(original));
  return () => set(original);
}

/** Like `swap`, for a method, a getter or a field. */
export function swapProperty<Target extends object, Name extends keyof Target>(
  target: Target,
  name: Name,
  value: Target[Name],
): () => void {
  const original = Object.getOwnPropertyDescriptor(target, name);
  if (original === undefined) throw new Error(`there is no property ${String(name)}`);
  Object.defineProperty(target, name, { value, configurable: true });
  return () => void Object.defineProperty(target, name, original);
}
