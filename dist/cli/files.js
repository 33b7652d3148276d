"use strict";const e=require("./configure.js"),t=require("./exits.js");var n=t.ut();const r=`.github/canary.yml`,i=e=>{let t=new n.Document(e,{aliasDuplicateObjects:!1}),r=t.get(`steps`);return(0,n.isSeq)(r)&&(0,n.visit)(r,{Map:(e,t)=>{t.flow=!0}}),t.toString({lineWidth:0})},a=e=>/_HEADERS\b/.test(e)?`X-Name: value`:/_ACCOUNT\b/.test(e)?`1`:/_(?:URL|WEBHOOK)\b/.test(e)?`https://example.com/a`:`v1`,o=(t,n,o)=>{let{manifest:s,image:c=`$`,...l}=n,u=Object.entries({...l,image:c.includes(`$`)?`example.com/app:1`:c}).map(([e,t])=>[e,t.replace(/\$\{\{.*?\}\}/g,a)]),d={path:r,text:i(t)},f=e.c({inputs:Object.fromEntries(u),unknownInputs:[],file:d},o);return{issues:f.kind===`invalid`?f.issues:[],warnings:f.warnings.map(e.an)}},s=e=>(t,n,r={})=>({status:e,field:t,text:n.replace(/\?\.$/,`?`),addedConfig:r}),c={manual:s(`by-hand`),unsupported:s(`lost`),changed:s(`changed`),converted:s(`carried`),config:(e,n)=>c.converted(e,t.O(Object.keys(n)),n),remark:e=>({...e,isRemark:!0})},l=(t,n)=>{let r=t.duration();return r===null?[]:[c.config(t,{[n]:e.m(r)})]},u=(e,t)=>t.flatMap(([t,n,r])=>t.split(` `).map(t=>e.get(...t.split(`.`))).filter(e=>e.isSet()).map(e=>n(e,r))),d=e=>`\${{ ${e} }}`,f=(e,t)=>t.every((t,n)=>e[n]===t),p=e=>e.value===``||typeof e.value==`object`&&e.children().length===0,m=(e,t)=>{if(t.filter(t=>t.field.source===e.source&&t.isRemark!==!0).some(t=>f(e.path,t.field.path)))return[];if(p(e))return[c.converted(e,`Empty.`)];let n=t.filter(t=>t.field.source===e.source&&f(t.field.path,e.path)),r=e.children();return r.length>0&&(n.length>0||r.every(p))?r.flatMap(e=>m(e,n)):[c.manual(e,`Not converted, because this field or its value is not recognised here. Check its spelling and indentation.`)]},h=`actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1`,g=e=>`permissions: { contents: read, pull-requests: write, statuses: write${Object.keys(e).some(e=>e.endsWith(`-login`))?`, id-token: write`:``} }`,_=(e,t,n)=>`    runs-on: ubuntu-latest
    steps:
      - uses: ${h}
        with:
          persist-credentials: false
      - uses: ${e}
        with:
          command: ${t}
${i(n).replace(/^(?=.)/gm,` `.repeat(10))}`,v=(e,{releaseName:t,actionRef:n})=>`name: release ${t}
on:
  push:
    branches: [main]
${g(e)}
concurrency: { group: release-${t}, cancel-in-progress: false }
jobs:
  release:
    # needs: build # your job that pushes the image
${_(n,`plan # remove after reviewing the plan`,e)}`,y=({image:e,...t},{releaseName:n,actionRef:r})=>`name: roll back ${n}
on: workflow_dispatch
${g(t)}
jobs:
  rollback:
${_(r,`rollback`,{"skip-analysis":`true`,...t})}`,b=(e,t,n,a)=>{let{releaseName:o,isOnlyRelease:s}=n,c=s?r:`.github/canary/${o}.yml`,l={...s?{}:{config:c},...t,kubeconfig:d(`secrets.KUBECONFIG`)},u=[{path:c,text:i(e)},{path:`.github/workflows/release-${o}.yml`,text:v(l,n)}];return a&&u.push({path:`.github/workflows/rollback-${o}.yml`,text:y(l,n)}),u};Object.defineProperty(exports,"a",{enumerable:!0,get:function(){return m}}),Object.defineProperty(exports,"c",{enumerable:!0,get:function(){return r}}),Object.defineProperty(exports,"i",{enumerable:!0,get:function(){return u}}),Object.defineProperty(exports,"l",{enumerable:!0,get:function(){return i}}),Object.defineProperty(exports,"n",{enumerable:!0,get:function(){return b}}),Object.defineProperty(exports,"o",{enumerable:!0,get:function(){return l}}),Object.defineProperty(exports,"r",{enumerable:!0,get:function(){return c}}),Object.defineProperty(exports,"s",{enumerable:!0,get:function(){return d}}),Object.defineProperty(exports,"t",{enumerable:!0,get:function(){return h}}),Object.defineProperty(exports,"u",{enumerable:!0,get:function(){return o}});