import { z } from 'zod';
import type { ProviderQuery } from '../../../base/model/provider-kind.ts';
import { blankQuotedStrings } from '../../../base/model/query-language.ts';
import type { CountProvider } from '../../../base/ports/count-provider.ts';
import { ok } from '../../../base/util/units.ts';
import {
  createPartialResponseError,
  definePodNameFieldSetting,
  toIsoTimestamp,
  toJsonRequestBody,
  UNQUOTED_FIELD_NAME,
} from './adapter-helpers.ts';

/**
 * The response format of Azure Monitor Logs (MicrosoftDocs/azure-monitor-docs at 498534b,
 * articles/azure-monitor/logs/api/response-format.md). The columns are those of the query's `project` operator.
 */
const buildResponseSchema = () => {
  const row = z.tuple([z.number(), z.string().nullable(), z.string(), z.union([z.number(), z.string()]).nullable()]);
  return z.object({
    error: z.object({ message: z.string() }).optional(),
    tables: z.tuple([z.object({ rows: z.array(row) })], z.unknown()),
  });
};

const QUOTES = `"'`;
const TRAILING_SUMMARIZE = /\|\s*summarize\s+(?:\w+\s*=\s*)?([^|]+)$/;

/**
 * Matches KQL operators that aggregate or limit rows. `arg_max`, `arg_min` and `take_any` are allowed, because they
 * pick one row in order to remove duplicates.
 */
const AGGREGATING_OPERATOR = /\|\s*(?:summarize(?!\s+(?:arg_max|arg_min|take_any)\b)|count|take|limit|top)\b/;

/** Removes everything in parentheses, because a subquery is allowed to aggregate. */
const stripParenthesizedParts = (text: string): string => {
  const stripped = text.replace(/\([^()]*\)/g, ' ');
  return stripped === text ? text : stripParenthesizedParts(stripped);
};

/**
 * Builds the KQL query that aggregates a user's query by time bucket. Counts sum the `ItemCount` column, because each
 * row represents that many requests if Application Insights samples them.
 */
const buildKustoQuery = ({ text, use }: ProviderQuery, seconds: number, pod: string | undefined): string => {
  const byClause = `by Bucket_ = bin(TimeGenerated, ${seconds}s)`;
  if (use === 'count')
    return `${text}\n| extend Items_ = column_ifexists("ItemCount", 1), Pod_ = tostring(${pod || '""'}) | summarize Value_ = sum(Items_) ${byClause}, Pod_`;
  const summarizeMatch = TRAILING_SUMMARIZE.exec(blankQuotedStrings(text, QUOTES));
  return `${text.slice(0, summarizeMatch?.index)}\n| summarize Value_ = ${text.slice(-(summarizeMatch?.[1]?.length ?? 0))}\n${byClause} | extend Pod_ = ""`;
};

export const azureMonitorVendor: CountProvider = {
  name: 'azure',
  title: 'Azure Monitor',
  bucketMs: 30_000,
  minBucketMs: 10_000,
  delayMs: 120_000,
  language: {
    quoteCharacters: QUOTES,
    regexSyntax: {
      regexContext: /\bmatches\s+regex\s+@?["']([^"']*)$/,
      isAnchored: false,
      example: 'AppRoleInstance matches regex "{{pods}}"',
    },
    substringContext: /\b(?:has|hasprefix|has_any|contains|startswith|search)(?:_cs)?\s*\(?@?["']$/,
  },
  settings: {
    workspace: {
      example: '0b5e7c1a-3f52-4d8e-9a61-7c2d4e8f1b30',
      pattern: /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i,
    },
    pod: definePodNameFieldSetting('AppRoleInstance', UNQUOTED_FIELD_NAME),
  },
  buildDefaultUrl: () => 'https://api.loganalytics.azure.com',
  login: { cloud: 'azure', resource: 'https://api.loganalytics.io' },
  queriesPerRequest: 20,
  noDataHint:
    'With OpenTelemetry, `AppRoleInstance` may be a random ID until you set `k8s.pod.name` in `OTEL_RESOURCE_ATTRIBUTES`',
  findQueryError: ({ text, use }) => {
    const unquotedText = blankQuotedStrings(text, QUOTES);
    if (/;|\bago\s*\(/.test(unquotedText))
      return 'must be a single expression without `let` or `ago`. The time range is added automatically';
    if (use === 'count')
      return AGGREGATING_OPERATOR.test(stripParenthesizedParts(unquotedText))
        ? 'must return raw rows, such as `AppRequests | where Success == false`. The action counts them'
        : null;
    return /\bby\b/.test(TRAILING_SUMMARIZE.exec(unquotedText)?.[1] ?? 'by')
      ? 'must end in one aggregation without `by`, such as `| summarize percentile(DurationMs, 99)`'
      : null;
  },
  buildRequest: ({ queries, from, to, bucketMs, settings: { workspace, pod } }) => {
    const tables = queries.map(
      (query, index) =>
        `(${buildKustoQuery(query, bucketMs / 1000, pod)} | project Query_ = ${index}, Pod_, Bucket_, Value_ = todouble(Value_))`,
    );
    const query = `union ${tables.join(',\n')}\n| project Query_, Pod_, Bucket_, Value_`;
    return {
      path: `/v1/workspaces/${workspace}/query`,
      body: toJsonRequestBody({ query, timespan: `${toIsoTimestamp(from)}/${toIsoTimestamp(to)}` }),
    };
  },
  parseResponse: (body) => {
    const {
      error,
      tables: [{ rows }],
    } = buildResponseSchema().parse(JSON.parse(body));
    if (error !== undefined) return createPartialResponseError(error.message);
    return ok(
      rows.map(([query, pod, at, value]) => ({
        query,
        pod,
        at: Date.parse(at),
        value: value === null ? null : Number(value),
      })),
    );
  },
};
