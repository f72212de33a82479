function e(t){return t.toISOString().replace(/\.\d+/,"")}function n(t){return new Date(t.getTime()-t.getTimezoneOffset()*6e4).toISOString().slice(0,16)}export{e as a,n as b};
