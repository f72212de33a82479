import{a as o,d as a}from"./chunk.J63QGM6S.js";var f=/\u2066([^\u2069]*)\u2069/;function g(n){return o==="en"?n:`⁦${n}⁩`}var t;async function d(){t??=await import("./node_catalogue.S7RFQK6N.js").then(({loadTranslator:n})=>n()).catch(()=>{})}function p(n,e=""){return t?.(n)??[t?.(e),g(n)].filter(Boolean).join(": ")}function l(n,e="",s=i=>i){function i(r){let u=t?.(r);return u?`${u}.`:o==="en"?s(r):[t?.(e)?.concat("."),r&&a("The server reports: {text}",{text:g(s(r))})].join(" ").trim()}return n.split(`
`).map(i).join(`
`)}export{f as a,g as b,d as c,p as d,l as e};
