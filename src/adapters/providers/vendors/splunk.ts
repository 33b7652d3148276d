import { z } from 'zod';
import { blankQuotedStrings } from '../../../base/model/query-language.ts';
import type { CountProvider, ProviderQueryRange } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createInvalidQueryError,
  createPartialResponseError,
  definePodNameFieldSetting,
  keepNameUnescaped,
} from './adapter-helpers.ts';

const buildResponseSchema = () =>
  z.object({
    preview: z.boolean().default(false),
    messages: z.array(z.object({ type: z.string(), text: z.string() })).default([]),
    results: z.array(
      z.object({
        cr_query: z.string(),
        cr_at: z.string(),
        cr_pod: z.string().optional(),
        cr_value: z.string().optional(),
      }),
    ),
  });

const TRAILING_STATS = /\|\s*stats\s+\w+(?:\([\w.]+\))?$/i;
/**
 * Only read-only Splunk commands are allowed, because others can send mail, write or delete, and a pull request can
 * change a query. Macros and subsearches are rejected too, because they could hide such commands.
 */
const UNSAFE_SEARCH_SYNTAX = /[`[\]"\\]|\|(?!\s*(?:search|where|regex|rex|eval|spath|fields|rename)\s|\s*spath$)/i;

const buildSplunkSearch = ({ queries, bucketMs, settings: { pod } }: ProviderQueryRange): string => {
  const bucket = `eval cr_at=floor(_time/${bucketMs / 1000})*${bucketMs / 1000}`;
  const searches = queries.map(
    ({ text }, index) =>
      `search ${text.replace(/^search\s+/i, '').replace(TRAILING_STATS, '')} | eval cr_query=${index}`,
  );
  const events =
    searches.length === 1 ? searches.join('') : `| multisearch ${searches.map((search) => `[${search}]`).join(' ')}`;
  const stats = TRAILING_STATS.exec(queries[0]?.text ?? '')?.[0];
  if (stats !== undefined) return `${events} | ${bucket} ${stats} as cr_value by cr_query cr_at`;
  const [podField, podGrouping] = pod ? [`, cr_pod=coalesce('${pod}', "-")`, ' cr_pod'] : ['', ''];
  return `${events} | ${bucket}${podField} | stats count as cr_value by cr_query cr_at${podGrouping}`;
};

export const splunkVendor: CountProvider = {
  name: 'splunk',
  title: 'Splunk',
  // Time buckets default to a minute, because each poll is a Splunk search job and a user may run only a few.
  bucketMs: 60_000,
  minBucketMs: 10_000,
  delayMs: 60_000,
  language: {
    quoteCharacters: '"',
    formatUnquoted: keepNameUnescaped,
    regexSyntax: {
      regexContext: /(?:\bregex\s+[\w.]+\s*!?=|\bmatch\([^,()]+,)\s*"([^"]*)$/i,
      isAnchored: false,
      example: '| regex k8s.pod.name="{{pods}}"',
    },
    substringContext: /(?:^|[^=,\s]\s+)"?$/,
  },
  settings: { pod: definePodNameFieldSetting('k8s.pod.name') },
  headers: ['Authorization'],
  noDataHint:
    "Splunk's OpenTelemetry Collector writes `k8s.namespace.name` and `k8s.pod.name`; Splunk Connect for Kubernetes writes `namespace` and `pod`",
  queriesPerRequest: 20,
  needsOwnRequest: ({ use }) => use === 'value',
  findQueryError: ({ text, use }) => {
    if (use === 'value' && !TRAILING_STATS.test(text))
      return 'must end in one function without `as` or `by`, such as `| stats p99(duration)`';
    const unquotedText = blankQuotedStrings(use === 'value' ? text.replace(TRAILING_STATS, '') : text, '"');
    if (/\b(?:earliest|latest)\s*=/i.test(unquotedText))
      return 'remove `earliest` and `latest`. The time range is added automatically';
    return UNSAFE_SEARCH_SYNTAX.test(unquotedText)
      ? 'must return raw events, which the action counts. After `|`, only `search`, `where`, `regex`, `rex`, `eval`, `spath`, `fields` and `rename` are supported, without macros or subsearches'
      : null;
  },
  buildRequest: (range) => {
    const time = { earliest_time: `${range.from / 1000}`, latest_time: `${range.to / 1000}` };
    const form = new URLSearchParams({
      search: buildSplunkSearch(range),
      exec_mode: 'oneshot',
      output_mode: 'json',
      count: '0',
      ...time,
    });
    return {
      path: '/services/search/jobs',
      body: { type: 'application/x-www-form-urlencoded', text: form.toString() },
    };
  },
  parseResponse: (body) => {
    const { preview, messages, results } = buildResponseSchema().parse(JSON.parse(body));
    const problemMessage = messages.find(({ type }) => ['FATAL', 'ERROR', 'WARN'].includes(type));
    if (problemMessage?.type === 'FATAL') return createInvalidQueryError(problemMessage.text);
    if (problemMessage !== undefined) return createPartialResponseError(problemMessage.text);
    if (preview) return createPartialResponseError('the results are a preview');
    return ok(
      results.map((row) => ({
        query: Number(row.cr_query),
        pod: row.cr_pod ?? null,
        at: Number(row.cr_at) * 1000,
        value: row.cr_value ? Number(row.cr_value) : null,
      })),
    );
  },
};
