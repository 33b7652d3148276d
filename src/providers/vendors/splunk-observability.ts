import { z } from 'zod';
import type { CountProvider } from '../../ports/count-provider.ts';
import { outsideQuotes } from '../../rollout/model/query-language.ts';
import { ok } from '../../util/units.ts';
import { indexOf, invalid, labelOf, partial, podSetting, tooCoarse } from './parts.ts';

/** The messages of one type, of server-sent events: signalfx/signalflow-client-python at 7efde83, src/signalfx/signalflow/messages.py */
const messagesOf = <Shape extends z.ZodRawShape>(
  body: string,
  type: string,
  shape: Shape,
): readonly z.infer<z.ZodObject<Shape>>[] => {
  const events = body.split(/\r?\n\r?\n/).filter((event) => /^event: ?(.*)$/m.exec(event)?.[1] === type);
  const texts = events.map((event) => [...event.matchAll(/^data:(.*)$/gm)].map(([, line]) => line).join('\n'));
  return z.array(z.object(shape)).parse(texts.map((text): unknown => JSON.parse(text)));
};

const QUOTES = `"'`;
const COUNTS = /\brollup\s*=\s*["'](?:sum|delta)["']|^histogram\(.*\.count\(/s;
const ROLLUPS = "add `rollup='sum'` to `data(…)`, or `rollup='delta'` for a cumulative counter";

export const splunkObservability: CountProvider = {
  name: 'splunk-observability',
  title: 'Splunk Observability',
  bucketMs: 60_000,
  finestMs: 10_000,
  delayMs: 60_000,
  language: { quotes: QUOTES },
  settings: { realm: { example: 'eu0', form: /^[a-z]+\d+$/ }, pod: podSetting('k8s.pod.name') },
  url: ({ realm }) => `https://stream.${realm}.signalfx.com`,
  headers: ['X-SF-Token'],
  perRequest: 20,
  problemOf: ({ text, use }) => {
    if (/\bpublish\s*\(|^\w+\s*=/.test(text))
      return 'must be a single unnamed stream without `.publish()`, which is added automatically';
    if (use === 'value' || COUNTS.test(text)) return null;
    // docs.signalfx.com/en/latest/concepts/rollups-resolutions.html
    if (/\brollup\s*=\s*["']count["']/.test(text))
      return `\`rollup='count'\` counts data points, not requests; ${ROLLUPS}`;
    const isPlainData = text.startsWith('data(') && !/\)\s*[-.*/+]/.test(outsideQuotes(text, QUOTES));
    return isPlainData ? `must be a count; ${ROLLUPS}` : null;
  },
  warningOf: ({ text, use }) =>
    use === 'value' || COUNTS.test(text) ? null : `the stream may return a rate instead of a count; ${ROLLUPS}`,
  ask: ({ queries, from, to, bucketMs, settings: { pod } }) => {
    const sum = pod ? `.sum(by=['${pod}'], allow_missing=True)` : '.sum()';
    const lines = queries.map(
      ({ text, use }, index) => `(${text})${use === 'count' ? sum : ''}.publish('${labelOf(index)}')`,
    );
    return {
      path: '/v2/signalflow/execute',
      parameters: [
        ['start', from],
        ['stop', to],
        ['resolution', bucketMs],
        ['immediate', 'true'],
      ],
      body: { type: 'text/plain', text: lines.join('\n') },
    };
  },
  read: (body, { bucketMs, settings: { pod = '' } }) => {
    const [error] = messagesOf(body, 'error', { errors: z.array(z.object({ code: z.string() })) });
    if (error !== undefined) return invalid(error.errors.map(({ code }) => code).join(', '));
    const ends = messagesOf(body, 'control-message', { event: z.string() }).some(
      ({ event }) => event === 'END_OF_CHANNEL',
    );
    if (!ends) return partial('the computation did not finish');
    const contents = z.object({ resolutionMs: z.number().optional() }).nullish();
    for (const { message } of messagesOf(body, 'message', {
      message: z.object({ messageCode: z.string(), contents }),
    })) {
      if (message.messageCode === 'FIND_LIMITED_RESULT_SET') return partial('too many series match');
      const resolutionMs = message.contents?.resolutionMs ?? 0;
      if (resolutionMs > bucketMs) return tooCoarse(resolutionMs / 1000);
    }
    const about = messagesOf(body, 'metadata', { tsId: z.string(), properties: z.record(z.string(), z.unknown()) });
    const series = new Map(about.map(({ tsId, properties }) => [tsId, properties]));
    const data = z.array(z.object({ tsId: z.string(), value: z.number().nullable() }));
    return ok(
      messagesOf(body, 'data', { logicalTimestampMs: z.number(), data }).flatMap(
        ({ logicalTimestampMs: end, data: points }) =>
          points.map(({ tsId, value }) => {
            const { sf_streamLabel: label, [pod]: name } = series.get(tsId) ?? {};
            return { query: indexOf(label), pod: typeof name === 'string' ? name : null, at: end - 1, value };
          }),
      ),
    );
  },
};
