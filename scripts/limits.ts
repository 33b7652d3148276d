// Renders the table in docs/reference/limits.md from the constants that enforce the limits.

import { MAX_EXPOSITION_SERIES } from '../src/adapters/providers/exposition.ts';
import { MAX_STATE_BYTES } from '../src/adapters/state/saved-rollout.ts';
import { MAX_INITIAL_STATE_BYTES } from '../src/adapters/state/state-store.ts';
import * as responses from '../src/base/calls/response-limits.ts';
import { MAX_ALIAS_BYTES_PER_DOCUMENT, MAX_MANIFEST_BYTES } from '../src/base/kube/manifests/read.ts';
import { MAX_DEPTH as MAX_MANIFEST_DEPTH } from '../src/base/kube/manifests/refusal.ts';
import { MAX_LOAD_RATE, MAX_LOAD_REQUESTS } from '../src/base/model/load.ts';
import { MAX_GROUP_SIZE, MAX_MIGRATIONS_OR_COPIES, MAX_OBJECT_CHANGES } from '../src/base/model/whole-release.ts';
import { MAX_FIELD_LENGTH } from '../src/config/endpoints/metric.ts';
import { MAX_CHECKS } from '../src/config/release/checks.ts';
import { MAX_TEXT_BYTES as MAX_SINGLE_MANIFEST_BYTES } from '../src/config/release/manifest-documents.ts';
import { MAX_STEPS } from '../src/config/release/steps.ts';
import * as config from '../src/config/text/limits.ts';
import { MAX_LINES_PER_READ } from '../src/core/analysis/logs.ts';
import { MAX_COPIED_BYTES } from '../src/core/workloads/deployment/canary/copied-resources.ts';
import { MAX_COPIES } from '../src/core/workloads/deployment/canary/copies.ts';
import { MAX_SOURCE_FILE_KIB } from '../src/front-ends/bootstrap/migrate.ts';
import { renderDocsTable } from './tables.ts';

const KIB = 1024;
const MIB = KIB * KIB;

const formatSize = (bytes: number): string => (bytes >= MIB ? `${bytes / MIB} MiB` : `${bytes / KIB} KiB`);
const formatCount = (count: number, unit: string): string => `${count.toLocaleString('en')} ${unit}`;

const REJECTED = 'rejected';
const NO_DATA = 'rejected in pre-flight; later, no data';

const LIMITS: readonly (readonly [subject: string, limits: readonly string[], consequence: string])[] = [
  ['The config file', [formatSize(config.MAX_CONFIG_FILE_KIB * KIB)], REJECTED],
  ['An input in YAML, such as `metrics`', [formatSize(config.MAX_YAML_KIB * KIB)], REJECTED],
  [
    'YAML in either, with its aliases expanded',
    [formatCount(config.MAX_YAML_DEPTH, 'levels'), formatCount(config.MAX_YAML_NODES, 'values')],
    REJECTED,
  ],
  [
    'A query',
    [formatCount(config.MAX_QUERY_LENGTH, 'characters'), formatCount(config.MAX_QUERY_DEPTH, 'nested brackets')],
    REJECTED,
  ],
  ["A metric's `url`, JSONPath, `external` or `labels`", [formatCount(MAX_FIELD_LENGTH, 'characters')], REJECTED],
  ['`steps` or `weights`', [formatCount(MAX_STEPS, 'steps')], REJECTED],
  ['`checks`', [formatCount(MAX_CHECKS, 'entries')], REJECTED],
  [
    '`load`',
    [
      formatCount(MAX_LOAD_REQUESTS, 'entries'),
      `${MAX_LOAD_RATE.proxy} requests/s for each version, or ${MAX_LOAD_RATE.url} with \`load-url\``,
    ],
    REJECTED,
  ],
  ['`deployment`', [formatCount(MAX_GROUP_SIZE, 'Deployments')], REJECTED],
  ['`manifest`, or a Job file in `checks`', [formatSize(MAX_SINGLE_MANIFEST_BYTES)], REJECTED],
  ['A rendered chart, or a path of `apply`', [formatSize(MAX_MANIFEST_BYTES)], REJECTED],
  [
    'One document of a manifest',
    [formatCount(MAX_MANIFEST_DEPTH, 'levels'), `${formatSize(MAX_ALIAS_BYTES_PER_DOCUMENT)} from aliases`],
    REJECTED,
  ],
  [
    'A release with `helm` or `apply`',
    [
      formatCount(MAX_OBJECT_CHANGES, 'changed objects'),
      formatCount(MAX_MIGRATIONS_OR_COPIES, 'hooks and migrations'),
      formatCount(MAX_MIGRATIONS_OR_COPIES, 'copies of ConfigMaps and Secrets'),
    ],
    REJECTED,
  ],
  ["The canary's copies of policies", [formatCount(MAX_COPIES, 'objects'), formatSize(MAX_COPIED_BYTES)], REJECTED],
  ['The plan in the saved state', [formatSize(MAX_INITIAL_STATE_BYTES)], REJECTED],
  [
    'The saved state of all Deployments of a step',
    [formatSize(MAX_STATE_BYTES)],
    'saved without details; if that is not enough, rolled back',
  ],
  ['A file for `migrate`', [formatSize(MAX_SOURCE_FILE_KIB * KIB)], REJECTED],
  ['A response of Prometheus or a vendor, by URL', [formatSize(responses.MAX_HTTP_RESPONSE_BYTES)], NO_DATA],
  ["A response of a metric's `url`", [formatSize(responses.MAX_WEB_RESPONSE_BYTES)], NO_DATA],
  [
    "A pod's metrics endpoint",
    [formatSize(responses.MAX_SCRAPE_BODY_BYTES), formatCount(MAX_EXPOSITION_SERIES, 'series')],
    NO_DATA,
  ],
  [
    'A response of the API server, or of a `service://` address',
    [formatSize(responses.MAX_API_RESPONSE_BYTES), formatCount(responses.MAX_LIST_PAGES, 'pages of a list')],
    'the request fails',
  ],
  ["One read of a pod's log", [formatCount(MAX_LINES_PER_READ, 'lines')], 'only the newest lines are read'],
];

export const renderLimitsTable = (): string =>
  renderDocsTable(
    ['Subject', 'Limit', 'Beyond it'],
    LIMITS.map(([subject, limits, consequence]) => [subject, limits.join('; '), consequence]),
  );
