/** Prometheus' text format, version 0.0.4: families with their help and type, one sample a line. */
import type { HistogramReading } from './histogram.ts';

type Labels = Readonly<Record<string, string | number>>;

export class PrometheusExposition {
  readonly #lines: string[] = [];

  gauge(name: string, help: string, value: number | null): void {
    this.samples({ name, help, type: 'gauge' }, [{ labels: {}, value }]);
  }

  /** Synod's own counter names end in _total; etcd's names are kept unchanged. */
  counter(name: string, help: string, value: number): void {
    this.samples({ name, help, type: 'counter' }, [{ labels: {}, value }]);
  }

  /** A family of several series. Unknown (null) values are omitted, and so is a family without any known value. */
  samples(
    family: { readonly name: string; readonly help: string; readonly type: 'gauge' | 'counter' },
    samples: readonly { readonly labels: Labels; readonly value: number | null }[],
  ): void {
    const known = samples.filter(({ value }) => value !== null && !Number.isNaN(value));
    if (known.length === 0) return;
    this.#head(family);
    for (const { labels, value } of known) this.#lines.push(`${family.name}${labelText(labels)} ${value}`);
  }

  histogram(name: string, help: string, reading: HistogramReading): void {
    this.histograms({ name, help }, [{ labels: {}, reading }]);
  }

  /** A family without any series is omitted. */
  histograms(
    { name, help }: { readonly name: string; readonly help: string },
    series: readonly { readonly labels: Labels; readonly reading: HistogramReading }[],
  ): void {
    if (series.length > 0) this.#head({ name, help, type: 'histogram' });
    for (const { labels, reading } of series) {
      for (const { atMostSeconds, count } of reading.buckets)
        this.#lines.push(
          `${name}_bucket${labelText({ ...labels, le: Number(atMostSeconds.toPrecision(6)) })} ${count}`,
        );
      this.#lines.push(
        `${name}_bucket${labelText({ ...labels, le: '+Inf' })} ${reading.count}`,
        `${name}_sum${labelText(labels)} ${reading.sumSeconds}`,
        `${name}_count${labelText(labels)} ${reading.count}`,
      );
    }
  }

  toString(): string {
    return `${this.#lines.join('\n')}\n`;
  }

  #head({ name, help, type }: { name: string; help: string; type: string }): void {
    this.#lines.push(
      `# HELP ${name} ${help.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}`,
      `# TYPE ${name} ${type}`,
    );
  }
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(String(value))}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
