import { type InputDefinition, input } from './input-definition.ts';
import { loginInput } from './login-input.ts';
import { VENDOR_INPUTS } from './store-inputs.ts';
import { WEB_INPUTS } from './web-inputs.ts';

/** Where the metrics are. */
export const SOURCE_INPUTS: readonly InputDefinition[] = [
  input({
    name: 'prometheus',
    meaning:
      'where the metrics are: `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT` (through the API server); a path and parameters may follow',
  }),
  input({
    name: 'prometheus-headers',
    secret: true,
    inConfigFile: false,
    meaning: 'headers for Prometheus, one `Name: value` per line',
  }),
  loginInput('prometheus-login', 'a Prometheus of Amazon, Google or Azure'),
  input({ name: 'prometheus-ca', meaning: 'certificates that Prometheus is verified with, as PEM' }),
  input({
    name: 'scrape',
    meaning:
      "the pods' own metrics as source, read every second: `:PORT/PATH`, such as `:9102/metrics` or `:http-metrics/metrics` (a named port), `auto` (by the annotations `prometheus.io/…`) or `off`; for counters and histograms, alone or beside `prometheus`; pods whose addresses do not answer are read through the API server, which needs the right to `get` `pods/proxy`. Left out, they are read beside `prometheus` where they say how and that right is given",
  }),
  input({
    name: 'scrape-router',
    default: 'off',
    meaning:
      'the metrics of the pods of the router as source: `service://NAMESPACE/NAME:PORT/PATH`, or `off`; the router sees failures that the pods never see',
  }),
  ...VENDOR_INPUTS,
  ...WEB_INPUTS,
];
