/**
 * Everybody can tell the colours of nodes apart, in both themes. Colour blindness is simulated after Machado, Oliveira
 * and Fernandes 2009 (severity 1). The distance of two colours is measured in Oklab, where 0.02 is just noticeable
 * between areas that touch.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { LIGHTNESS_THRESHOLD } from './node-colour.ts';

type Triple = readonly [number, number, number];
type Matrix = readonly [Triple, Triple, Triple];

const sights: Readonly<Record<string, Matrix>> = {
  'full colour vision': [
    [1, 0, 0],
    [0, 1, 0],
    [0, 0, 1],
  ],
  protanopia: [
    [0.152286, 1.052583, -0.204868],
    [0.114503, 0.786281, 0.099216],
    [-0.003882, -0.048116, 1.051998],
  ],
  deuteranopia: [
    [0.367322, 0.860646, -0.227968],
    [0.280085, 0.672501, 0.047413],
    [-0.01182, 0.04294, 0.968881],
  ],
};
const toCones: Matrix = [
  [0.4122214708, 0.5363325363, 0.0514459929],
  [0.2119034982, 0.6806995451, 0.1073969566],
  [0.0883024619, 0.2817188376, 0.6299787005],
];
const toOklab: Matrix = [
  [0.2104542553, 0.793617785, -0.0040720468],
  [1.9779984951, -2.428592205, 0.4505937099],
  [0.0259040371, 0.7827717662, -0.808675766],
];

const css = readFileSync(new URL('theme.css', import.meta.url), 'utf8');
const perceived = (sight: Matrix, colour: Triple) => {
  const seen = times(sight, colour).map((part) => Math.min(1, Math.max(0, part))) as unknown as Triple;
  return times(toOklab, times(toCones, seen).map(Math.cbrt) as unknown as Triple);
};

describe.each(['light', 'dark'] as const)('the node colours in the %s theme', (theme) => {
  const nodes = Array.from({ length: 9 }, (_, at) => colourOf(`n${at + 1}`, theme));

  it.each(Object.entries(sights))('are distinguishable with %s, the first seven by a wide margin', (_, sight) => {
    expect(closest(nodes, sight)).toBeGreaterThan(0.06);
    expect(closest(nodes.slice(0, 7), sight)).toBeGreaterThan(0.11);
  });

  it('differ in hue from the colours for warnings, errors and faults', () => {
    for (const trouble of ['warn', 'bad', 'fault'])
      for (const node of nodes) expect(degreesBetween(node, colourOf(trouble, theme))).toBeGreaterThan(40);
  });

  it('meet WCAG contrast as lines on a panel and as backgrounds for text', () => {
    for (const node of nodes) {
      const [lightness] = perceived(sights['full colour vision'] as Matrix, node);
      expect(contrast(node, colourOf('panel', theme))).toBeGreaterThan(3);
      expect(contrast(node, lightness < LIGHTNESS_THRESHOLD ? [1, 1, 1] : [0, 0, 0])).toBeGreaterThan(4.5);
    }
  });
});

it('the colour distance check detects two colours that differ only in red and green', () => {
  const [red, green] = ['#c4442b', '#6b7a12'].map(linear) as [Triple, Triple];
  expect(closest([red, green], sights['full colour vision'] as Matrix)).toBeGreaterThan(0.1);
  expect(closest([red, green], sights['deuteranopia'] as Matrix)).toBeLessThan(0.06);
});

/** The smallest distance between any two colours. */
function closest(colours: readonly Triple[], sight: Matrix): number {
  const seen = colours.map((colour) => perceived(sight, colour));
  const distances = seen.flatMap((a, at) => seen.slice(at + 1).map((b) => Math.hypot(...a.map((p, i) => p - b[i]!))));
  return Math.min(...distances);
}

function degreesBetween(...colours: [Triple, Triple]): number {
  const seen = colours.map((colour) => perceived(sights['full colour vision'] as Matrix, colour));
  const [one = 0, other = 0] = seen.map(([, a, b]) => (Math.atan2(b, a) * 180) / Math.PI);
  return 180 - Math.abs(Math.abs(one - other) - 180);
}

function colourOf(name: string, theme: 'light' | 'dark'): Triple {
  const [, light = '', dark = ''] = new RegExp(`--color-${name}: light-dark\\((#\\w+), (#\\w+)\\)`).exec(css) ?? [];
  return linear(theme === 'light' ? light : dark);
}

/** "#2168d0" as linear red, green and blue in [0, 1]. */
function linear(hex: string): Triple {
  const part = (at: number) => {
    const value = Number.parseInt(hex.slice(at, at + 2), 16) / 255;
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  };
  return [part(1), part(3), part(5)];
}

/** The contrast ratio of WCAG 2.2. */
function contrast(a: Triple, b: Triple): number {
  const [low = 0, high = 0] = [a, b].map(([r, g, b]) => 0.2126 * r + 0.7152 * g + 0.0722 * b).sort((x, y) => x - y);
  return (high + 0.05) / (low + 0.05);
}

function times(matrix: Matrix, [x, y, z]: Triple): Triple {
  return matrix.map(([a, b, c]) => a * x + b * y + c * z) as unknown as Triple;
}
