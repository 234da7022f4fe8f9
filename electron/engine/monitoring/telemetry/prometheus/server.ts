/** A client for Prometheus's HTTP API (prometheus.io/docs, "HTTP API"). Limits the time and size of answers. */
import * as z from 'zod';
import { FailureError } from '../../../state/failures/failure.ts';

const TIMEOUT_MS = 10_000;
const MAX_BYTES = 16 << 20;

const buildSchema = z.object({ status: z.literal('success'), data: z.object({ version: z.string() }) });
/** Unix seconds and a value. The value is a text, because JSON has no NaN. */
const pairSchema = z.tuple([z.number(), z.string()]);
const rangeSchema = z.object({
  status: z.literal('success'),
  data: z.object({ resultType: z.literal('matrix'), result: z.array(z.object({ values: z.array(pairSchema) })) }),
});
const instantSchema = z.object({
  status: z.literal('success'),
  data: z.discriminatedUnion('resultType', [
    z.object({ resultType: z.literal('vector'), result: z.array(z.object({ value: pairSchema })) }),
    z.object({ resultType: z.literal('scalar'), result: pairSchema }),
  ]),
});
const errorSchema = z.object({ status: z.literal('error'), error: z.string() });

export interface PrometheusRangeQuery {
  readonly expression: string;
  /** Unix seconds. Both ends are inclusive. */
  readonly from: number;
  readonly to: number;
  readonly stepSeconds: number;
}

export class PrometheusServer {
  readonly #url: string;
  readonly #signal: AbortSignal | undefined;

  /** `signal` takes the place of the usual timeout. */
  constructor(url: string, signal?: AbortSignal) {
    this.#signal = signal;
    this.#url = url.replace(/\/+$/, '');
  }

  /** Throws FailureError `prometheusFailed`. */
  async version(): Promise<string> {
    return (await this.#get('/api/v1/status/buildinfo', {}, buildSchema)).data.version;
  }

  /**
   * Values of the first series in the answer, by Unix seconds. Empty: no data. Throws FailureError
   * `prometheusFailed`.
   */
  async range({ expression, from, to, stepSeconds }: PrometheusRangeQuery): Promise<Map<number, number>> {
    const words = { query: expression, start: String(from), end: String(to), step: String(stepSeconds) };
    const { data } = await this.#get('/api/v1/query_range', words, rangeSchema);
    return new Map((data.result[0]?.values ?? []).map(([at, text]) => [at, Number(text)]));
  }

  /** The present value of each series. Throws FailureError `prometheusFailed`. */
  async now(expression: string): Promise<number[]> {
    const { data } = await this.#get('/api/v1/query', { query: expression }, instantSchema);
    const pairs = data.resultType === 'scalar' ? [data.result] : data.result.map(({ value }) => value);
    return pairs.map(([, value]) => Number(value.replace('Inf', 'Infinity')));
  }

  async #get<T>(path: string, words: Record<string, string>, schema: z.ZodType<T>): Promise<T> {
    try {
      const response = await fetch(`${this.#url}${path}?${new URLSearchParams(words).toString()}`, {
        signal: this.#signal ?? AbortSignal.timeout(TIMEOUT_MS),
        redirect: 'error',
      });
      const answer: unknown = JSON.parse(await textOf(response));
      const refused = errorSchema.safeParse(answer);
      if (refused.success) throw new Error(`it returned the error: ${refused.data.error}`);
      return schema.parse(answer);
    } catch (error) {
      throw this.#failure(path, error);
    }
  }

  #failure(path: string, error: unknown): FailureError {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    const why =
      error instanceof z.ZodError
        ? 'its response is not in the Prometheus format'
        : cause instanceof Error
          ? cause.message
          : String(cause);
    return new FailureError(
      {
        kind: 'prometheusFailed',
        host: new URL(this.#url).host,
        command: `GET ${path}`,
        message: `The Prometheus server at ${this.#url} cannot be queried: ${why}.`,
        nextStep: 'Check that the server responds at that address, or set another address.',
        remedies: [{ kind: 'setPrometheus' }],
      },
      { cause: error },
    );
  }
}

async function textOf(response: Response): Promise<string> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of response.body ?? []) {
    parts.push(part);
    bytes += part.length;
    if (bytes > MAX_BYTES) throw new Error(`its response is larger than ${MAX_BYTES} bytes`);
  }
  return Buffer.concat(parts).toString('utf8');
}
