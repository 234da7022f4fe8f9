/** Keywords that Synod does not use: those of ssh_config(5), older ones that ssh still accepts, and those of vendors. */
export const otherKeywords: ReadonlySet<string> = new Set(
  `addkeystoagent afstokenpassing applemultipath batchmode bindinterface canonicalizepermittedcnames
  casignaturealgorithms channeltimeout checkhostip cipher ciphers clearallforwardings compression compressionlevel
  connectionattempts controlmaster controlpath controlpersist dynamicforward enableescapecommandline enablesshkeysign
  escapechar exitonforwardfailure fallbacktorsh fingerprinthash forkafterauthentication forwardagent forwardx11
  forwardx11timeout forwardx11trusted gatewayports globalknownhostsfile2 gssapiauthentication gssapiclientidentity
  gssapidelegatecredentials gssapikexalgorithms gssapikeyexchange gssapirenewalforcesrekey gssapiserveridentity
  gssapitrustdns hashknownhosts hostbasedacceptedalgorithms hostbasedauthentication hostbasedkeytypes identityfile2
  ipqos kbdinteractivedevices keepalive kerberosauthentication kerberostgtpassing kexalgorithms knownhostscommand
  localcommand localforward loglevel logverbose macs nohostauthenticationforlocalhost numberofpasswordprompts
  obscurekeystroketiming permitlocalcommand permitremoteopen preferredauthentications protocol protocolkeepalives
  proxyusefdpass pubkeyacceptedalgorithms pubkeyacceptedkeytypes rekeylimit remotecommand remoteforward requesttty
  requiredrsasize rhostsauthentication rhostsrsaauthentication rsaauthentication securitykeyprovider sendenv
  sessiontype setenv setuptimeout stdinnull streamlocalbindmask streamlocalbindunlink syslogfacility tcpkeepalive
  tunnel tunneldevice updatehostkeys useblacklistedkeys usekeychain useprivilegedport userknownhostsfile2 useroaming
  usersh verifyhostkeydns versionaddendum visualhostkey warnweakcrypto xauthlocation`.split(/\s+/),
);
