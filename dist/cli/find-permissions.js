"use strict";const e=require("./index.js"),t=require("./configure.js"),n=require("./run-order.js"),r=require("./print.js"),i=require("./wording.js"),a=require("./files.js");var o=i.K();const s=[`command`,`kubeconfig`,`context`,`config`,`github-token`],c=e=>!s.includes(e),l=[`deployment`,`service`,`route`,`weights`,`interval`,`prometheus`,`scrape`,`metrics`],u=t=>{let n=e=>l.includes(e)?l.indexOf(e):l.length;return e.p.filter(({name:e})=>e in t&&c(e)).sort((e,t)=>n(e.name)-n(t.name))},d=e=>e.until===`verdict`,f=({name:e,inConfigFile:n},r)=>{let i=r[e]??``;if(e===`require-analysis`&&`deployment`in r||e===`until`&&d(r))return!1;let a=/\$\{\{\s*secrets\./.test(i)||e===`prometheus`&&t.d(i);return n&&e!==`image`&&!a},p=e=>{let t=u(e).filter(t=>f(t,e)).map(({name:t,type:n})=>{let r=e[t]??``;return[t,n===`yaml`||n===`boolean`||/^[1-9]\d*$/.test(r)?(0,o.parse)(r):r]});return Object.fromEntries(t)},m=(e,t,n)=>{let r=e.getIn(t);for(let{key:e}of(0,o.isMap)(r)?r.items:[])(0,o.isScalar)(e)&&(e.commentBefore=n[String(e.value)]?.replace(/^/gm,` `)??null)},h=(e,t={},n=/* @__PURE__ */ new Map)=>{let r=Object.fromEntries([...n].map(([e,t])=>[e,p(t.values)])),i={...p(e),...n.size>0&&{services:r}},s=(0,o.parseDocument)(a.l(i));m(s,[],t);for(let[e,t]of n)m(s,[`services`,e],t.comments);return{path:e.config??`.github/canary.yml`,text:s.toString({lineWidth:0})}},g=e=>e.toUpperCase().replaceAll(`-`,`_`),_=e=>u(e).filter(({secret:e})=>e).map(({name:e})=>g(e)),v=e=>u(e).filter(t=>!f(t,e)&&!t.secret&&t.name!==`namespace`).map(({name:e})=>e),y=e=>e.replace(/^(?=.)/gm,` `.repeat(10)),b=e=>{let t=e.filter(({input:e})=>e===`helm`).map(({name:e})=>[e,a.s(`secrets.${e}`)]);return t.length===0?``:`        env:\n${y(a.l(Object.fromEntries(t)))}`},x=(e,t)=>{let n=[];return(t||Object.keys(e).some(e=>e.endsWith(`-login`)))&&n.push(`  id-token: write # cloud authentication
`),/\bworkflow\s*:/.test(e.checks??``)&&n.push("  actions: write # workflows in `checks`\n"),e[`deployment-record`]===`true`&&n.push(`  artifact-metadata: write # deployment records
`),n},S=(e,{name:t})=>t??e.deployment?.split(`,`)[0],C=(e,{loginSteps:t=[],extraInputs:n})=>{let{config:r}=e,i=u(e).filter(t=>!f(t,e)).map(({name:t,secret:n})=>[t,n?a.s(`secrets.${g(t)}`):e[t]]);return{...Object.fromEntries(i),...r!==void 0&&r!==`.github/canary.yml`&&{config:r},...n,...t.length===0&&{kubeconfig:a.s(`secrets.KUBECONFIG`)}}},w=(e,{actionRef:t,secretReferences:n,loginSteps:r=[],imageSteps:i=[],comment:s},c=[])=>{let l=[...i,...r].map(e=>(0,o.stringify)([e],{lineWidth:0}));return s!==void 0&&l.push(`${s.replace(/^/gm,`# `)}\n`),`    runs-on: ubuntu-latest
    steps:
      - uses: ${a.t}
        with:
          persist-credentials: false
${l.join(``).replace(/^(?=.)/gm,` `.repeat(6))}      - uses: ${[t,...c].join(`
        `)}
${b(n)}        with:
${y(a.l(e))}`},T=(e,{loginSteps:t=[]})=>`permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status
${x(e,t.length>0).join(``)}`,E=(e,t)=>{let n=S(e,t),r=C(e,t),i=d(e)?`${w(r,t,[`id: canary`])}      # Stable has not changed yet. Replace this script with your commit of the new version, or your deploy command.
      # A push needs \`contents: write\` and \`persist-credentials: true\` above. See docs/guides/gitops.md.
      # Put [skip ci] in the commit message, or a push with another token than the job's starts this workflow again.
      - name: deploy
        if: contains(fromJSON('["passed", "unchanged"]'), steps.canary.outputs.status)
        run: |
          echo "::error::Nothing was deployed. Replace the deploy step of this workflow with your own"
          exit 1
`:w(r,t),a=`name: release ${n}
on:
  push:
    branches: [${JSON.stringify(t.branch)}]
  workflow_dispatch:

${T(e,t)}
# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-${n}
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
${i}`;return{path:`.github/workflows/release-${n}.yml`,text:a}},D=(t,n)=>{let r=S(t,n),i=C(t,n),{image:o,apply:s,until:c,"require-analysis":l,...u}=i,f=!d(t),p=f&&{"skip-analysis":a.s(`inputs.skip-analysis`)},m=w({command:a.s(`inputs.command`),...p,...u},{...n,imageSteps:[],comment:void 0}),h=Object.entries(i).filter(([t])=>!e.S.some(({name:e})=>e===t)),g=w({command:`plan`,...Object.fromEntries(h),"commit-status":`false`},{...n,comment:`A plan pulls no image, so the image need not be built yet.`},[`id: plan`,`continue-on-error: true`]),[_,v]=f?[`abort, rollback`,`rollback undoes the last promoted release`]:[`abort`,`To undo a deployed version, revert its commit`],y=`# Keep the login and the inputs the same as in release-${r}.yml.
name: control ${r}
on:
  pull_request:
    branches: [${JSON.stringify(n.branch)}]
  workflow_dispatch:
    inputs:
      command:
        description: abort stops the open rollout. ${v}
        type: choice
        default: abort
        options: [${_}]
${f?`      skip-analysis:
        description: Fast rollback. Shift all traffic as soon as the earlier version is ready
        type: boolean
        default: false
`:``}
${T(t,n)}
# There is no concurrency group, because an abort must not wait for the release that it stops.
jobs:
  command:
    if: github.event_name == 'workflow_dispatch'
${m}
  plan:
    # Pull requests from forks and from Dependabot get no login, so they skip this job.
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.event.pull_request.user.login != 'dependabot[bot]'
${g}      # No plan can be made during a rollout, which is no fault of the pull request.
      - name: fail if the plan was rejected
        if: steps.plan.outcome == 'failure' && steps.plan.outputs.reason-code != 'lock-held'
        run: exit 1
`;return{path:`.github/workflows/control-${r}.yml`,text:y}},O=e=>(e.config??`.github/canary.yml`).replace(/(\.ya?ml)?$/,`-rbac.yml`),k=e=>O(e).replace(/rbac\.yml$/,`values.yml`),A=async({run:t},{files:n,namespace:r})=>{let i=await n.loadSource(r);if(i.ok){let{migrations:t,chart:n}=i.value;return e.u({...i.value,migrations:[...t,...n?.hooks??[]]})}let a=i.problem[0]?.message,o=n.getHelmClient(r);if(o?.ok){let r=await o.value.readHistory(),i=r.ok?r.value.findLast(({wasLive:e})=>e):void 0,s=i&&await n.readRevision(o.value,i.number);if(s?.ok)return t.log.warning(`${a}. The Role covers the installed release instead, without its hooks`),e.u({digest:``,objects:s.value.objects,migrations:[]})}return t.log.warning(`${a}. The kinds in the Role are therefore a guess. \`rbac\` prints it again`),i},j=async({run:e},t,{objects:a})=>{let o={...t,wholeRelease:t.files,stable:null,deployments:[],services:[]},s=await r.R(o,a);if(!s.ok)return[];let c=[],l=[];for(let{kind:e,name:r,namespace:i}of a.flatMap(e=>s.value(e)??[]))e===n.h.kind&&r===t.namespace?c.push({group:``,resource:n.h.plural,resourceName:r,verbs:[`get`],why:`compare the Namespace`}):i===``&&l.push(`${e}/${r}`);return l.length>0&&e.log.warning(`A Role cannot cover ${i.O(l)}. Give the workflow a ClusterRole for them`),c},M=(e,t)=>({...e,spec:{...e.spec,groupDeployments:t.map(({spec:e})=>e.deployment)},findMemberSettings:e=>{let n=t.find(({spec:t})=>t.deployment===e);return n===void 0?null:{...n,adapters:n}}}),N=async(e,...t)=>{let[n]=t;if(n===void 0)throw Error(`a release has at least one Deployment`);let i=t.length===1?n:M(n,t);if(i.spec.wholeRelease===void 0)return r.D(i);let a=await A(e,n),o=a.ok?await j(e,n,a.value):[],s=await r.D({...i,files:{...n.files,loadSource:async()=>a}});return{...s,permissions:[...s.permissions,...o]}};Object.defineProperty(exports,"a",{enumerable:!0,get:function(){return O}}),Object.defineProperty(exports,"c",{enumerable:!0,get:function(){return c}}),Object.defineProperty(exports,"i",{enumerable:!0,get:function(){return E}}),Object.defineProperty(exports,"l",{enumerable:!0,get:function(){return _}}),Object.defineProperty(exports,"n",{enumerable:!0,get:function(){return D}}),Object.defineProperty(exports,"o",{enumerable:!0,get:function(){return k}}),Object.defineProperty(exports,"r",{enumerable:!0,get:function(){return h}}),Object.defineProperty(exports,"s",{enumerable:!0,get:function(){return d}}),Object.defineProperty(exports,"t",{enumerable:!0,get:function(){return N}}),Object.defineProperty(exports,"u",{enumerable:!0,get:function(){return v}});