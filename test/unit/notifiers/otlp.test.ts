import { expect, test } from 'vitest';
import { otlpMetricsTarget } from '../../../src/notifiers/otlp/metrics.ts';
import { toProtobuf } from '../../../src/notifiers/otlp/protobuf.ts';
import { otlpTracesTarget } from '../../../src/notifiers/otlp/traces.ts';
import { OTLP, opened } from './world.ts';

const traced = async (more: Readonly<Record<string, string>>) => {
  const world = opened(otlpTracesTarget, { environment: { ...OTLP, ...more } });
  await world.notify('promoted');
  return world;
};

test('without a usable TRACEPARENT a rollout hangs below the run, as the collector numbers it', async () => {
  const { sent } = await traced({ GITHUB_RUN_ID: '812', GITHUB_RUN_ATTEMPT: '2', TRACEPARENT: '00-0-0-01' });

  // printf 8122t | sha256sum; printf 8122s | sha256sum
  expect(sent[0]?.body).toContain('"traceId":"adb89cfd3f2ffa1986d34ecf9d6cfd90"');
  expect(sent[0]?.body).toContain('"parentSpanId":"385e979c53136e0a"');
});

test('the variables of a signal win, and its endpoint is taken as it is', async () => {
  const { sent } = await traced({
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
])('%s=%s turns it off', async (name, value) => {
  expect(await traced({ [name]: value })).toMatchObject({ sent: [], warnings: [] });
});

test.each([
  ['ENDPOINT', 'otlp.invalid:4317'],
  ['PROTOCOL', 'grpc'],
  ['HEADERS', 'Authorization: s3cret'],
  ['CERTIFICATE', 'no-such.pem'],
])('a wrong %s is named and not quoted', async (key, value) => {
  const { sent, warnings } = await traced({ [`OTEL_EXPORTER_OTLP_${key}`]: value });

  expect([sent, warnings]).toEqual([[], [expect.stringContaining(`OTEL_EXPORTER_OTLP_${key} must`)]]);
  expect(warnings[0]).not.toContain(value);
});

test.each([500, '{"partialSuccess":{"rejectedSpans":"1"}}', '\n\u0002\u0008\u0001'])(
  'spans that were answered with %j are not sent again',
  async (answer) => {
    const { notify, sent, answers } = opened(otlpTracesTarget);
    answers.push(answer);
    await expect(notify('promoted')).rejects.toMatchObject({ trouble: 'refused' });
    await notify('promoted');

    expect(sent).toHaveLength(1);
  },
);

test('a figure that nobody has measured is not sent as 0', async () => {
  const { notify, sent } = opened(otlpMetricsTarget);
  await notify('preparing');
  await notify('rolled-back-counted');

  expect(sent.map(({ body }) => body.match(/(?<=rollout\.)(?:value|evidence|duration)/g))).toEqual([
    null,
    ['value', 'duration'],
  ]);
});

test('Protobuf counts a length in bytes, and writes a long one in two', () => {
  const bytes = toProtobuf({ text: 'é'.repeat(75) }, { text: [2, 'string'] });

  expect([...bytes.slice(0, 3), bytes.length]).toEqual([0x12, 0x96, 0x01, 153]);
});
