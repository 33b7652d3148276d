import { expect, test } from 'vitest';
import { otlpMetricsTarget } from '../../../../src/adapters/notifiers/otlp/metrics.ts';
import { toProtobuf } from '../../../../src/adapters/notifiers/otlp/protobuf.ts';
import { otlpTracesTarget } from '../../../../src/adapters/notifiers/otlp/traces.ts';
import { OTLP_ENVIRONMENT, openTestNotifier } from './fixtures.ts';

const exportTrace = async (environment: Readonly<Record<string, string>>) => {
  const notifier = openTestNotifier(otlpTracesTarget, { env: { ...OTLP_ENVIRONMENT, ...environment } });
  await notifier.notify('promoted');
  return notifier;
};

test('derives trace and parent span ids as the OTel collector does if TRACEPARENT is invalid', async () => {
  const { sent } = await exportTrace({ GITHUB_RUN_ID: '812', GITHUB_RUN_ATTEMPT: '2', TRACEPARENT: '00-0-0-01' });

  // The expected ids are slices of `printf 8122t | sha256sum` and `printf 8122s | sha256sum`.
  expect(sent[0]?.body).toContain('"traceId":"adb89cfd3f2ffa1986d34ecf9d6cfd90"');
  expect(sent[0]?.body).toContain('"parentSpanId":"385e979c53136e0a"');
});

test('prefers the OTLP variables for traces to the generic ones, and uses their endpoint unchanged', async () => {
  const { sent } = await exportTrace({
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://own.invalid/spans',
    OTEL_EXPORTER_OTLP_HEADERS: 'a=b',
    OTEL_EXPORTER_OTLP_TRACES_HEADERS: 'Authorization=Basic%20YQ==, x-team = shop,',
    OTEL_EXPORTER_OTLP_PROTOCOL: '',
    OTEL_EXPORTER_OTLP_TIMEOUT: '1500',
  });

  const headers = [
    ['Authorization', 'Basic YQ=='],
    ['x-team', 'shop'],
    ['content-type', 'application/x-protobuf'],
  ];
  expect(sent).toMatchObject([{ url: 'https://own.invalid/spans', options: { headers, timeoutMs: 1500 } }]);
});

test.each([
  ['OTEL_SDK_DISABLED', 'TRUE'],
  ['OTEL_TRACES_EXPORTER', 'none'],
])('%s=%s disables the trace export', async (name, value) => {
  expect(await exportTrace({ [name]: value })).toMatchObject({ sent: [], warnings: [] });
});

test.each([
  ['ENDPOINT', 'otlp.invalid:4317'],
  ['PROTOCOL', 'grpc'],
  ['HEADERS', 'Authorization: s3cret'],
  ['CERTIFICATE', 'no-such.pem'],
])('warns about an invalid OTEL_EXPORTER_OTLP_%s without quoting its value', async (key, value) => {
  const { sent, warnings } = await exportTrace({ [`OTEL_EXPORTER_OTLP_${key}`]: value });

  expect([sent, warnings]).toEqual([[], [expect.stringContaining(`OTEL_EXPORTER_OTLP_${key} must`)]]);
  expect(warnings[0]).not.toContain(value);
});

test.each([500, '{"partialSuccess":{"rejectedSpans":"1"}}', '\n\u0002\u0008\u0001'])(
  "does not resend spans after the collector's response %j",
  async (response) => {
    const { notify, sent, answers } = openTestNotifier(otlpTracesTarget);
    answers.push(response);
    await expect(notify('promoted')).rejects.toMatchObject({ problem: 'refused' });
    await notify('promoted');

    expect(sent).toHaveLength(1);
  },
);

test('omits an OTLP metric that was not measured, instead of sending 0', async () => {
  const { notify, sent } = openTestNotifier(otlpMetricsTarget);
  await notify('preparing');
  await notify('rolled-back-counted');

  expect(sent.map(({ body }) => body.match(/(?<=rollout\.)(?:value|evidence|duration)/g))).toEqual([
    null,
    ['value', 'duration'],
  ]);
});

test("toProtobuf counts a string's length in bytes, and encodes 150 as a two-byte varint", () => {
  const bytes = toProtobuf({ text: 'é'.repeat(75) }, { text: [2, 'string'] });

  expect([...bytes.slice(0, 3), bytes.length]).toEqual([0x12, 0x96, 0x01, 153]);
});
