import type { Suite } from '../harness/suite.ts';
import { afterIncident } from './after-incident.ts';
import { bad } from './bad.ts';
import { blueGreen } from './blue-green.ts';
import { cancel } from './cancel.ts';
import { clusters } from './clusters/index.ts';
import { commands } from './commands.ts';
import { conformance } from './conformance.ts';
import { crash } from './crash.ts';
import { endpoints } from './endpoints.ts';
import { engines } from './engines/index.ts';
import { examples } from './examples.ts';
import { faults } from './faults.ts';
import { fitness } from './fitness.ts';
import { gitops } from './gitops.ts';
import { good } from './good.ts';
import { grpc } from './grpc.ts';
import { harm } from './harm.ts';
import { hundred } from './hundred.ts';
import { jobs } from './jobs.ts';
import { judgement } from './judgement.ts';
import { manifests } from './manifests/index.ts';
import { measures } from './measures.ts';
import { migrate } from './migrate/index.ts';
import { mirror } from './mirror.ts';
import { names } from './names.ts';
import { notReady } from './not-ready.ts';
import { presets } from './presets.ts';
import { preview } from './preview.ts';
import { previewCrash } from './preview-crash.ts';
import { prometheus } from './prometheus.ts';
import { proxies } from './proxies/index.ts';
import { race } from './race.ts';
import { receivers } from './receivers.ts';
import { replicas } from './replicas.ts';
import { rights } from './rights.ts';
import { rollback } from './rollback.ts';
import { routers } from './routers/index.ts';
import { routes } from './routes.ts';
import { schedules } from './schedules.ts';
import { scrape } from './scrape.ts';
import { serviceUrl } from './service-url.ts';
import { signals } from './signals.ts';
import { stores } from './stores/index.ts';
import { sweep } from './sweep.ts';
import { two } from './two.ts';
import { watchdog } from './watchdog.ts';
import { waves } from './waves/index.ts';
import { whole } from './whole/index.ts';
import { worker } from './worker.ts';

/** The suites that need the most capacity come first, so that the others can fit in next to them. */
export const SUITES: readonly Suite[] = [
  clusters,
  crash,
  watchdog,
  race,
  commands,
  sweep,
  jobs,
  endpoints,
  judgement,
  faults,
  scrape,
  schedules,
  cancel,
  signals,
  presets,
  afterIncident,
  two,
  measures,
  receivers,
  rollback,
  harm,
  good,
  routes,
  bad,
  gitops,
  notReady,
  fitness,
  worker,
  grpc,
  rights,
  replicas,
  names,
  conformance,
  serviceUrl,
  prometheus,
  proxies,
  waves,
  hundred,
  routers,
  preview,
  previewCrash,
  mirror,
  migrate,
  blueGreen,
  engines,
  stores,
  examples,
  manifests,
  whole,
];

/**
 * The short form runs, once each, the checks that need real components. The other suites run in the full form, or by
 * name. The longest suites come first.
 */
export const SHORT: readonly Suite[] = [
  routers,
  clusters,
  race,
  rollback,
  watchdog,
  harm,
  afterIncident,
  good,
  commands,
  conformance,
  grpc,
  replicas,
  gitops,
  scrape,
  bad,
  signals,
  fitness,
  proxies,
  prometheus,
  examples,
  manifests,
  whole,
];
