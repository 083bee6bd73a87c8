# `replay.rb NODE COUNT`: repeats the requests of an agent's first run, to warm up the JIT compilers of puppetserver.
# Real agents are too slow for this. NODE must have run before.
require 'net/http'
require 'puppet'

node, count = ARGV
Puppet.initialize_settings
ssl = "state/#{node}/ssl"
key = OpenSSL::PKey.read(File.read("#{ssl}/private_keys/#{node}.pem"))
cert = OpenSSL::X509::Certificate.new(File.read("#{ssl}/certs/#{node}.pem"))
report = Puppet::Transaction::Report.convert_from(:yaml, File.read("state/#{node}/state/last_run_report.yaml")).render(:json)
facts = Puppet::Util.uri_query_encode(Puppet::Node::Facts.indirection.find(node).render(:json))
form = URI.encode_www_form(facts_format: 'application/json', facts: facts, environment: 'production', checksum_type: 'sha256')
accept = { 'Accept' => 'application/vnd.puppet.rich+json, application/json, text/plain', 'X-Puppet-Version' => Puppet.version }
typed = ->(type) { accept.merge('Content-Type' => type) }
connect = ->(identity, &use) { Net::HTTP.start('localhost', 8140, use_ssl: true, ca_file: "#{ssl}/certs/ca.pem", **identity, &use) }

Integer(count).times do |at|
  csr = Puppet::SSL::CertificateRequest.new("warm#{at}").generate(key).to_pem
  connect.({}) do |http|
    %w[certificate certificate_revocation_list].each { |kind| http.get("/puppet-ca/v1/#{kind}/ca", accept).value }
    http.put("/puppet-ca/v1/certificate_request/warm#{at}", csr, typed.('text/plain')).value
    http.get("/puppet-ca/v1/certificate/warm#{at}", accept).value
  end
  connect.({ cert: cert, key: key }) do |http|
    http.get("/puppet/v3/node/#{node}?environment=production", accept).value
    %w[plugins pluginfacts].each { |mount| http.get("/puppet/v3/file_metadatas/#{mount}?environment=production&recurse=true", accept).value }
    http.post("/puppet/v3/catalog/#{node}?environment=production", form, typed.('application/x-www-form-urlencoded')).value
    http.put("/puppet/v3/report/#{node}?environment=production", report, typed.('application/json')).value
  end
end
