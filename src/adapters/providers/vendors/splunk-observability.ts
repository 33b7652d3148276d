import { z } from 'zod';
import { blankQuotedStrings } from '../../../base/model/query-language.ts';
import type { CountProvider } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createCoarseResolutionError,
  createInvalidQueryError,
  createPartialResponseError,
  definePodNameFieldSetting,
  formatQueryId,
  parseQueryIndex,
} from './adapter-helpers.ts';

/**
 * Parses the messages of one type from SignalFlow's server-sent events (signalfx/signalflow-client-python at 7efde83,
 * src/signalfx/signalflow/messages.py).
 */
const parseSignalFlowMessages = <Shape extends z.ZodRawShape>(
  body: string,
  type: string,
  shape: Shape,
): readonly z.infer<z.ZodObject<Shape>>[] => {
  const events = body.split(/\r?\n\r?\n/).filter((event) => /^event: ?(.*)$/m.exec(event)?.[1] === type);
  const texts = events.map((event) => [...event.matchAll(/^data:(.*)$/gm)].map(([, line]) => line).join('\n'));
  return z.array(z.object(shape)).parse(texts.map((text): unknown => JSON.parse(text)));
};

const QUOTES = `"'`;
const COUNTING_STREAM = /\brollup\s*=\s*["'](?:sum|delta)["']|^histogram\(.*\.count\(/s;
const ROLLUP_ADVICE = "add `rollup='sum'` to `data(…)`, or `rollup='delta'` for a cumulative counter";

export const splunkObservabilityVendor: CountProvider = {
  name: 'splunk-observability',
  title: 'Splunk Observability',
  bucketMs: 60_000,
  minBucketMs: 10_000,
  delayMs: 60_000,
  language: { quoteCharacters: QUOTES },
  settings: { realm: { example: 'eu0', pattern: /^[a-z]+\d+$/ }, pod: definePodNameFieldSetting('k8s.pod.name') },
  buildDefaultUrl: ({ realm }) => `https://stream.${realm}.signalfx.com`,
  headers: ['X-SF-Token'],
  queriesPerRequest: 20,
  findQueryError: ({ text, use }) => {
    if (/\bpublish\s*\(|^\w+\s*=/.test(text))
      return 'must be a single unnamed stream without `.publish()`, which is added automatically';
    if (use === 'value' || COUNTING_STREAM.test(text)) return null;
    // The `count` rollup counts data points rather than requests
    // (docs.signalfx.com/en/latest/concepts/rollups-resolutions.html).
    if (/\brollup\s*=\s*["']count["']/.test(text))
      return `\`rollup='count'\` counts data points, not requests; ${ROLLUP_ADVICE}`;
    const isPlainData = text.startsWith('data(') && !/\)\s*[-.*/+]/.test(blankQuotedStrings(text, QUOTES));
    return isPlainData ? `must be a count; ${ROLLUP_ADVICE}` : null;
  },
  findQueryWarning: ({ text, use }) =>
    use === 'value' || COUNTING_STREAM.test(text)
      ? null
      : `the stream may return a rate instead of a count; ${ROLLUP_ADVICE}`,
  buildRequest: ({ queries, from, to, bucketMs, settings: { pod } }) => {
    const sum = pod ? `.sum(by=['${pod}'], allow_missing=True)` : '.sum()';
    const lines = queries.map(
      ({ text, use }, index) => `(${text})${use === 'count' ? sum : ''}.publish('${formatQueryId(index)}')`,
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
  parseResponse: (body, { bucketMs, settings: { pod = '' } }) => {
    const [error] = parseSignalFlowMessages(body, 'error', { errors: z.array(z.object({ code: z.string() })) });
    if (error !== undefined) return createInvalidQueryError(error.errors.map(({ code }) => code).join(', '));
    const isFinished = parseSignalFlowMessages(body, 'control-message', { event: z.string() }).some(
      ({ event }) => event === 'END_OF_CHANNEL',
    );
    if (!isFinished) return createPartialResponseError('the computation did not finish');
    const contents = z.object({ resolutionMs: z.number().optional() }).nullish();
    for (const { message } of parseSignalFlowMessages(body, 'message', {
      message: z.object({ messageCode: z.string(), contents }),
    })) {
      if (message.messageCode === 'FIND_LIMITED_RESULT_SET') return createPartialResponseError('too many series match');
      const resolutionMs = message.contents?.resolutionMs ?? 0;
      if (resolutionMs > bucketMs) return createCoarseResolutionError(resolutionMs / 1000);
    }
    const metadata = parseSignalFlowMessages(body, 'metadata', {
      tsId: z.string(),
      properties: z.record(z.string(), z.unknown()),
    });
    const series = new Map(metadata.map(({ tsId, properties }) => [tsId, properties]));
    const data = z.array(z.object({ tsId: z.string(), value: z.number().nullable() }));
    return ok(
      parseSignalFlowMessages(body, 'data', { logicalTimestampMs: z.number(), data }).flatMap(
        ({ logicalTimestampMs: end, data: points }) =>
          points.map(({ tsId, value }) => {
            const { sf_streamLabel: label, [pod]: name } = series.get(tsId) ?? {};
            return { query: parseQueryIndex(label), pod: typeof name === 'string' ? name : null, at: end - 1, value };
          }),
      ),
    );
  },
};
