import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { getDeploymentFromPodName } from '../../../sandbox/stores/counting.ts';
import { MOTO_VERSION, startMoto } from '../../stack/moto.ts';
import { BIN } from '../../stack/settings.ts';
import {
  createRunningTotals,
  groupRequestsIntoBuckets,
  type ProviderStarter,
  type RealMetricsProvider,
  sendToProvider,
  waitUntilUrlResponds,
} from './real.ts';

// The ports can be fixed, because each stack has its own network namespace.

const PROVIDERS_FOLDER = join(BIN, 'stores');
const readInstalledVersion = (name: string): string =>
  /\d+\.\d+\.\d+/.exec(fs.readFileSync(join(PROVIDERS_FOLDER, `${name}.version`), 'utf8'))?.[0] ?? '?';

const startVictoriaMetrics: ProviderStarter = async (processes, folder) => {
  const url = 'http://127.0.0.1:8428';
  processes.start('victoriametrics', join(PROVIDERS_FOLDER, 'usr/bin/victoria-metrics'), [
    `-storageDataPath=${folder}`,
    '-httpListenAddr=127.0.0.1:8428',
  ]);
  await waitUntilUrlResponds(processes, `${url}/health`);
  const counters = new Map<string, number>();
  const add: RealMetricsProvider['add'] = async (requests) => {
    for (const { namespace, pod, code } of requests) {
      const series = `http_requests_total{namespace="${namespace}",pod="${pod}",code="${code}"}`;
      counters.set(series, (counters.get(series) ?? 0) + 1);
    }
    await sendToProvider(
      `${url}/api/v1/import/prometheus`,
      [...counters].map((line) => `${line.join(' ')}\n`).join(''),
    );
  };
  return { name: 'victoriametrics', version: `VictoriaMetrics ${readInstalledVersion('victoria-metrics')}`, url, add };
};

const startInfluxDb: ProviderStarter = async (processes, folder) => {
  const url = 'http://127.0.0.1:8086';
  const config = `reporting-disabled = true\n[meta]\ndir = "${folder}/meta"\n[data]\ndir = "${folder}/data"\nwal-dir = "${folder}/wal"\n[http]\nbind-address = "127.0.0.1:8086"\n`;
  fs.writeFileSync(join(folder, 'config'), config);
  processes.start('influxdb', join(PROVIDERS_FOLDER, 'usr/bin/influxd'), ['-config', join(folder, 'config')]);
  await waitUntilUrlResponds(processes, `${url}/ping`);
  await sendToProvider(`${url}/query?q=CREATE+DATABASE+telegraf`, '');
  const sum = createRunningTotals();
  const add: RealMetricsProvider['add'] = async (requests) => {
    const lines = groupRequestsIntoBuckets(requests, 1_000).map(({ namespace, pod, status, count, latencyMs, at }) => {
      const series = `http,namespace=${namespace},pod=${pod},status=${status}`;
      return `${series} requests=${sum(`${series} ${at}`, count)}i,total=${sum(series, count)}i,duration=${latencyMs} ${at}`;
    });
    await sendToProvider(`${url}/write?db=telegraf&precision=ms`, lines.join('\n'));
  };
  return { name: 'influxdb', version: `InfluxDB ${readInstalledVersion('influxdb')}`, url, add };
};

const buildGraphiteConfigFiles = (folder: string): Readonly<Record<string, string>> => ({
  'carbon.conf': `[cache]\nSTORAGE_DIR = ${folder}\nLOCAL_DATA_DIR = ${folder}/whisper\nCONF_DIR = ${folder}\nLOG_DIR = ${folder}\nPID_DIR = ${folder}\nENABLE_TAGS = False\nLINE_RECEIVER_INTERFACE = 127.0.0.1\nPICKLE_RECEIVER_PORT = 0\nCACHE_QUERY_INTERFACE = 127.0.0.1\n`,
  'storage-schemas.conf': '[all]\npattern = .*\nretentions = 10s:6h\n',
  'stack_settings.py': `SECRET_KEY = 'stack'\nTIME_ZONE = 'UTC'\nSTORAGE_DIR = LOG_DIR = CONF_DIR = '${folder}'\nWHISPER_DIR = '${folder}/whisper'\nINDEX_FILE = '${folder}/index'\n`,
});

const startGraphite: ProviderStarter = async (processes, folder) => {
  const url = 'http://127.0.0.1:8085';
  fs.mkdirSync(join(folder, 'whisper'));
  for (const [name, text] of Object.entries(buildGraphiteConfigFiles(folder)))
    fs.writeFileSync(join(folder, name), text);
  const env = {
    PYTHONPATH: `${folder}:${PROVIDERS_FOLDER}/usr/lib/python3/dist-packages`,
    GRAPHITE_ROOT: folder,
    GRAPHITE_SETTINGS_MODULE: 'stack_settings',
  };
  processes.start(
    'carbon',
    '/usr/bin/python3',
    [join(PROVIDERS_FOLDER, 'usr/bin/carbon-cache'), `--config=${folder}/carbon.conf`, '--debug', 'start'],
    env,
  );
  processes.start(
    'graphite',
    '/usr/bin/python3',
    ['-m', 'django', 'runserver', '--noreload', '--settings=graphite.settings', '127.0.0.1:8085'],
    env,
  );
  const send = async (text: string): Promise<unknown> => once(connect(2003, '127.0.0.1').end(text).resume(), 'close');
  await processes.until(
    'carbon',
    () =>
      send('').then(
        () => true,
        () => false,
      ),
    300_000,
  );
  await waitUntilUrlResponds(processes, `${url}/render?target=none&format=json`);
  const sum = createRunningTotals();
  const add: RealMetricsProvider['add'] = async (requests) => {
    const points = groupRequestsIntoBuckets(requests, 10_000).flatMap(
      ({ namespace, pod, status, count, latencyMs, at }) => {
        const path = `stats_counts.${namespace}.${pod}.status.${status}`;
        return [
          [path, sum(`${path} ${at}`, count), at / 1000] as const,
          [`stats.timers.${namespace}.${pod}.duration.mean`, latencyMs, at / 1000] as const,
        ];
      },
    );
    await send(points.map((point) => `${point.join(' ')}\n`).join(''));
    // A glob finds a series only after carbon has created its Whisper file.
    const hasWhisperFile = (path: string): boolean =>
      Boolean(fs.statSync(`${join(folder, 'whisper', ...path.split('.'))}.wsp`, { throwIfNoEntry: false })?.size);
    await processes.until("carbon's Whisper files", () => points.every(([path]) => hasWhisperFile(path)));
  };
  return { name: 'graphite', version: `Graphite ${readInstalledVersion('graphite-web')}`, url, add };
};

const JSON_HEADERS = { 'content-type': 'application/json' };

const startOpenSearch: ProviderStarter = async (processes, folder) => {
  const [url, home] = ['http://127.0.0.1:9200', join(folder, 'home')];
  const settings = [
    'discovery.type=single-node',
    `path.data=${folder}`,
    `path.logs=${folder}`,
    'cluster.routing.allocation.disk.threshold_enabled=false',
  ];
  // OpenSearch refuses to run as root, so the user `nobody` gets its own copy of it.
  execFileSync('cp', ['-a', join(PROVIDERS_FOLDER, 'opensearch'), home]);
  execFileSync('chown', ['-hR', '65534:65534', folder]);
  fs.chmodSync(join(folder, '..'), 0o711);
  const command = ['--reuid=65534', '--regid=65534', '--clear-groups', join(home, 'bin/opensearch')];
  processes.start('opensearch', 'setpriv', [...command, ...settings.map((setting) => `-E${setting}`)], {
    OPENSEARCH_JAVA_HOME: join(home, 'lib/jvm'),
    OPENSEARCH_JAVA_OPTS: '-Xms512m -Xmx512m -XX:TieredStopAtLevel=1',
    OPENSEARCH_TMPDIR: folder,
  });
  await waitUntilUrlResponds(processes, `${url}/_cluster/health`);
  const properties = {
    '@timestamp': { type: 'date' },
    'kubernetes.namespace': { type: 'keyword' },
    'kubernetes.pod.name': { type: 'keyword' },
  };
  await sendToProvider(`${url}/logs-shop`, JSON.stringify({ mappings: { properties } }), JSON_HEADERS, 'PUT');
  const add: RealMetricsProvider['add'] = async (requests) => {
    const lines = requests.map(({ namespace, pod, code, at, latencyMs }) => ({
      '@timestamp': at,
      kubernetes: { namespace, pod: { name: pod } },
      workload: getDeploymentFromPodName(pod),
      status: code,
      duration: latencyMs,
    }));
    await sendToProvider(
      `${url}/logs-shop/_bulk?refresh=true`,
      lines.map((line) => `{"index":{}}\n${JSON.stringify(line)}\n`).join(''),
      JSON_HEADERS,
    );
  };
  const { version } = (await (await fetch(url)).json()) as { readonly version: { readonly number: string } };
  return { name: 'opensearch', version: `OpenSearch ${version.number}`, url, add };
};

/** moto picks the AWS service from the signature's scope, and does not verify the signature. */
const PUT_METRIC_DATA_HEADERS = {
  'content-type': 'application/x-amz-json-1.0',
  'x-amz-target': 'GraniteServiceVersion20100801.PutMetricData',
  authorization:
    'AWS4-HMAC-SHA256 Credential=agent/20260101/eu-west-1/monitoring/aws4_request, SignedHeaders=host, Signature=0',
};

const startMockCloudWatch: ProviderStarter = async () => {
  const { url, stop } = await startMoto();
  const add: RealMetricsProvider['add'] = async (requests) => {
    const buckets = groupRequestsIntoBuckets(
      requests.map((request) => ({ ...request, pod: getDeploymentFromPodName(request.pod) })),
      10_000,
    );
    const MetricData = buckets.flatMap(({ namespace, pod, status, count, latencyMs, at }) => {
      const Dimensions = [
        { Name: 'LoadBalancer', Value: 'app/shop/50dc6c495c0c9188' },
        { Name: 'TargetGroup', Value: `targetgroup/${pod}/${namespace}` },
      ];
      const values = {
        RequestCount: count,
        TargetResponseTime: latencyMs / 1000,
        [`HTTPCode_Target_${status.toUpperCase()}_Count`]: count,
      };
      return Object.entries(values).map(([MetricName, Value]) => ({
        MetricName,
        Value,
        Dimensions,
        Timestamp: at / 1000,
      }));
    });
    await sendToProvider(url, JSON.stringify({ Namespace: 'AWS/ApplicationELB', MetricData }), PUT_METRIC_DATA_HEADERS);
  };
  return { name: 'cloudwatch', version: `moto ${MOTO_VERSION}`, url, add, stop };
};

export const PROVIDER_STARTERS: Readonly<Record<string, ProviderStarter>> = {
  victoriametrics: startVictoriaMetrics,
  graphite: startGraphite,
  influxdb: startInfluxDb,
  cloudwatch: startMockCloudWatch,
  opensearch: startOpenSearch,
};
