import grpc

# The lines of the manual come here.

lease = client.lease(120)
txn = client.transactions
is_locked, _ = client.transaction([txn.create("lock") == 0], [txn.put("lock", "mine", lease)], [])
assert is_locked
print("has the lock")

revision, order = 1, None
while order != "last":
    try:
        events, _ = client.watch("order", start_revision=revision + 1)
        for event in events:
            value = event.value.decode()
            assert list(client.refresh_lease(lease.id))[0].TTL == 120
            client.transaction([txn.value("lock") == "mine"], [txn.put("served/" + value, "yes")], [])
            revision, order = event.mod_revision, value
            print("served", order)
            if order == "last":
                break
    except (etcd3.Etcd3Exception, grpc.RpcError) as error:
        print(repr(error))
        client = connect()

client.revoke_lease(lease.id)
print("released the lock")
