name: {name}
data-dir: data
listen-peer-urls: http://{address}:2380
initial-advertise-peer-urls: http://{address}:2380
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://{address}:2379
initial-cluster: {each etcd, ",": {name}=http://{address}:2380}
enable-grpc-gateway: true
election-timeout: {election}
