// Runs a real OpenTelemetry Collector, which receives OTLP, forwards spans to a real Jaeger, and exposes metrics under
// their Prometheus names.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SuiteContext } from '../harness/shop.ts';
import { BIN } from '../stack/settings.ts';

const [OTLP, METRICS, ZIPKIN] = ['127.0.0.1:4318', '127.0.0.1:8889', '127.0.0.1:9411'];
export const OTLP_URL = `http://${OTLP}`;
export const JAEGER_URL = 'http://127.0.0.1:16686';

/** Spans reach Jaeger in Zipkin format. The only Jaeger available with a prebuilt UI predates its OTLP receiver. */
const COLLECTOR_CONFIG = {
  receivers: { otlp: { protocols: { http: { endpoint: OTLP } } } },
  exporters: { zipkin: { endpoint: `http://${ZIPKIN}/api/v2/spans` }, prometheus: { endpoint: METRICS } },
  service: {
    telemetry: { metrics: { level: 'none' } },
    pipelines: {
      traces: { receivers: ['otlp'], exporters: ['zipkin'] },
      metrics: { receivers: ['otlp'], exporters: ['prometheus'] },
    },
  },
};

export const startCollectorAndJaeger = async ({ stack: { processes, folders } }: SuiteContext): Promise<void> => {
  const config = join(folders.run, 'collector.json');
  writeFileSync(config, JSON.stringify(COLLECTOR_CONFIG));
  // By default, Jaeger traces itself.
  processes.start('jaeger', join(BIN, 'jaeger'), [`--collector.zipkin.host-port=${ZIPKIN}`], {
    JAEGER_DISABLED: 'true',
  });
  processes.start('collector', join(BIN, 'collector'), [`--config=file:${config}`]);
  for (const url of [OTLP_URL, JAEGER_URL]) await processes.until(url, async () => (await fetch(url)).status < 500);
};

export interface JaegerSpan {
  readonly spanID: string;
  readonly operationName: string;
  readonly references: readonly { readonly spanID: string }[];
  /** The duration in microseconds. */
  readonly duration: number;
  readonly tags: readonly { readonly key: string; readonly value: unknown }[];
  readonly logs: readonly unknown[];
}

export const fetchJaegerSpans = async (trace: string): Promise<readonly JaegerSpan[]> => {
  const { data } = (await (await fetch(`${JAEGER_URL}/api/traces/${trace}`)).json()) as {
    data: { spans: JaegerSpan[] }[] | null;
  };
  return data?.[0]?.spans ?? [];
};

export const fetchCollectorMetricLines = async (): Promise<readonly string[]> =>
  (await (await fetch(`http://${METRICS}/metrics`)).text()).split('\n').filter((line) => line.startsWith('canary_'));

export interface WorkflowTraceIds {
  readonly trace: string;
  readonly span: string;
}

/** Sends the parent span that a workflow tracing tool would send at the end of the run. */
export const sendWorkflowSpan = async ({ trace, span }: WorkflowTraceIds, from: number): Promise<void> => {
  const times = { startTimeUnixNano: `${from}000000`, endTimeUnixNano: `${Date.now()}000000` };
  const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'workflow' } }] };
  const spans = [{ traceId: trace, spanId: span, name: 'release', ...times }];
  const body = JSON.stringify({ resourceSpans: [{ resource, scopeSpans: [{ spans }] }] });
  await fetch(`${OTLP_URL}/v1/traces`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
};
