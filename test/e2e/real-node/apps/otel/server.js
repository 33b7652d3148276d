// Express with the OpenTelemetry SDK, its instrumentations and its Prometheus exporter. The image sets VERSION and FAULT.
const { PrometheusExporter } = require('@opentelemetry/exporter-prometheus');
const { ExpressInstrumentation } = require('@opentelemetry/instrumentation-express');
const { HttpInstrumentation } = require('@opentelemetry/instrumentation-http');
const { NodeSDK } = require('@opentelemetry/sdk-node');

// The SDK differs from its defaults in two ways. The exporter would listen only on localhost (port 9464), and traces
// and logs would be sent to a collector.
new NodeSDK({
  metricReaders: [new PrometheusExporter({ host: '0.0.0.0' })],
  spanProcessors: [],
  logRecordProcessors: [],
  instrumentations: [new HttpInstrumentation(), new ExpressInstrumentation()],
}).start();

// The instrumentations patch only the modules that are loaded after them.
const express = require('express');

/** @type {Record<string, string | undefined>} */
const { VERSION = '', FAULT = '' } = process.env;
/** The tag `fail-every-200` fails every 200th request. */
const failurePeriod = Number(/^fail-every-(\d+)/.exec(FAULT)?.[1] ?? Number.POSITIVE_INFINITY);
let requests = 0;

const app = express();
app.get('/healthz', (_, response) => response.send('ok'));
app.get('/api/:resource', (_, response) => {
  response.set('x-version', VERSION);
  requests += 1;
  if (requests % failurePeriod === 0) throw new TypeError('total is undefined');
  setTimeout(() => response.json({ ok: true }), 20);
});
app.listen(8080);
