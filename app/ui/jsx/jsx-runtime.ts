/**
 * The build creates every element through this file (vite.config.ts). Names, reasons and log lines may contain direction
 * overrides, which would reorder the text after them. They are shown as escapes, as in the terminal. The data stays as it is.
 */
import * as react from 'react/jsx-runtime';
import { escapeDirectionOverrides } from '../../../electron/shared/direction-overrides.ts';

export const { Fragment } = react;

function escaped(children: unknown): unknown {
  if (typeof children === 'string') return escapeDirectionOverrides(children);
  return Array.isArray(children) && children.some((one) => escaped(one) !== one) ? children.map(escaped) : children;
}

function withEscapes(create: typeof react.jsx): typeof react.jsx {
  return (type, props, key) => {
    const given = (props as { children?: unknown }).children;
    const children = escaped(given);
    return create(type, children === given ? props : { ...(props as object), children }, key);
  };
}

export const jsx = withEscapes(react.jsx);
export const jsxs = withEscapes(react.jsxs);
